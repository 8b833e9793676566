package cli

import (
	"cmp"
	"fmt"
)

// found is a registration as far as it is read here.
type found struct {
	ID          string `json:"id"`
	Scope       string `json:"scope"`
	Flow        string `json:"flow"`
	Key         string `json:"key"`
	FirstSeenAt string `json:"firstSeenAt"`
	ExpiresAt   string `json:"expiresAt"`
	ClosedBy    string `json:"closedBy"`
	Forwarded   string `json:"forwarded"`
	RetryCount  int64  `json:"retryCount"`
	DriftCount  int64  `json:"driftCount"`
	Place       string `json:"place"`
	SHA256      string `json:"payloadSha256"`
	HashMode    string `json:"hashMode"`
}

func (r *found) row() []string {
	return []string{
		r.FirstSeenAt, r.Scope, r.Key, fmt.Sprint(r.RetryCount), fmt.Sprint(r.DriftCount),
		cmp.Or(r.ClosedBy, r.ExpiresAt), r.Place, fmt.Sprintf("%.12s", r.SHA256),
	}
}

// listFound lists registrations, each once also where the queries overlap.
func listFound(limit int, inFlow func(string) bool, overlap bool) *listing[found] {
	listed := map[[4]string]bool{}
	return &listing[found]{
		path: "/v1/registrations", limit: limit, row: (*found).row,
		head:    []string{"FIRST SEEN", "SCOPE", "KEY", "REPEATS", "DRIFTS", "UNTIL", "PLACE", "SHA256"},
		columns: "firstSeenAt scope flow key retryCount driftCount lastSeenAt expiresAt closedBy place sourceService payloadSha256 id",
		wanted: func(r *found) bool {
			row := [4]string{r.ID, r.Scope, r.Key, r.FirstSeenAt}
			before := listed[row]
			if overlap {
				listed[row] = true
			}
			return !before && inFlow(r.Flow)
		},
	}
}

// openItem is a DRIFT or an INVALID that waits for a person.
type openItem struct {
	SeenAt string `json:"seenAt"`
	Status string `json:"status"`
	Scope  string `json:"scope"`
	Flow   string `json:"flow"`
	Key    string `json:"key"`
	Reason string `json:"reason"`
	Place  string `json:"place"`
}

func listWaiting(limit int, inFlow func(string) bool) *listing[openItem] {
	return &listing[openItem]{
		path: "/v1/sightings", limit: limit, head: []string{"SEEN AT", "STATUS", "SCOPE", "KEY", "REASON", "PLACE"},
		row:     func(x *openItem) []string { return []string{x.SeenAt, x.Status, x.Scope, x.Key, x.Reason, x.Place} },
		columns: "seenAt status scope flow key reason place sourceService payloadSha256",
		wanted:  func(x *openItem) bool { return inFlow(x.Flow) },
	}
}
