package cli

import (
	"cmp"
	"fmt"

	"dedupledger/client"
)

func registrationRow(r *client.Registration) []string {
	return []string{
		r.FirstSeenAt.String(), r.Scope, r.Key, fmt.Sprint(r.RetryCount), fmt.Sprint(r.DriftCount),
		cmp.Or(r.ClosedBy, r.ExpiresAt.String()), r.Place, fmt.Sprintf("%.12s", r.PayloadSHA256),
	}
}

// listRegistrations lists each registration once, even if the queries overlap.
func listRegistrations(limit int, inFlow func(string) bool, overlap bool) *listing[client.Registration] {
	listed := map[[4]string]bool{}
	return &listing[client.Registration]{
		fetch: pagesOf((*client.Client).Search), limit: limit, row: registrationRow,
		head:    []string{"FIRST SEEN", "SCOPE", "KEY", "DUPLICATES", "DRIFTS", "UNTIL", "PLACE", "SHA256"},
		columns: "firstSeenAt scope flow key retryCount driftCount lastSeenAt expiresAt closedBy place sourceService payloadSha256 id",
		wanted: func(r *client.Registration) bool {
			row := [4]string{r.ID.String(), r.Scope, r.Key, r.FirstSeenAt.String()}
			before := listed[row]
			if overlap {
				listed[row] = true
			}
			return !before && inFlow(r.Flow)
		},
	}
}

func listOpenItems(limit int, inFlow func(string) bool) *listing[client.Sighting] {
	return &listing[client.Sighting]{
		fetch: pagesOf((*client.Client).Sightings), limit: limit, head: []string{"SEEN AT", "STATUS", "SCOPE", "KEY", "REASON", "PLACE"},
		row: func(x *client.Sighting) []string {
			return []string{x.SeenAt.String(), x.Status, x.Scope, x.Key, x.Reason, x.Place}
		},
		columns: "seenAt status scope flow key reason place sourceService payloadSha256",
		wanted:  func(x *client.Sighting) bool { return inFlow(x.Flow) },
	}
}
