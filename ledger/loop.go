package ledger

import (
	"cmp"
	"slices"
	"time"
)

// Limits of the retry-loop monitor.
const (
	MaxWatched = 200 // tracked keys
	StormLeast = 100 // minimum duplicates per hour for a storm

	loopHour    = time.Hour
	markEvery   = 5 * time.Minute // sampling interval
	stormFactor = 5               // multiple of the previous week's duplicate ratio
)

// Resent is the current state of a resent key.
type Resent struct {
	Scope, Key     string // ledger scope and primary key of the row
	Flow           string
	Sender         string    // of most copies, if the key names none
	First          time.Time // when the row was made
	Events         int64     // stored duplicate events in the last hour
	Oldest, Newest time.Time // the first and the last of these
	Count          int64     // all duplicates of the row, kept or only counted
	Last           time.Time // time of the latest duplicate
}

// Mark is a sample of a row's duplicate count.
type Mark struct {
	At    time.Time `json:"at"`
	Count int64     `json:"count"`
}

// Watched is a frequently resent key. Stored events are capped, so its hourly rate comes from samples.
type Watched struct {
	Scope string    `json:"scope"`
	Key   string    `json:"key"`
	Flow  string    `json:"flow"`
	First time.Time `json:"first"`
	Since time.Time `json:"since,omitzero"` // when it was reported as a loop, or zero
	Marks []Mark    `json:"marks,omitempty"`

	Sender string `json:"sender,omitempty"` // as in Resent
}

// Looping is a key in a retry loop.
type Looping struct {
	Watched
	Duplicates int64         // within the hour, give or take five minutes
	Interval   time.Duration // between two copies, on average
	Fresh      bool          // newly detected
}

// JudgeLoops finds retry loops. A loop starts at threshold duplicates per hour and ends
// below half of that. seen holds the current state of watched keys and new candidates.
func JudgeLoops(now time.Time, threshold int64, watched []Watched, seen []Resent) (loops []Looping, watch []Watched) {
	before := make(map[[2]string]*Watched, len(watched))
	for i := range watched {
		before[[2]string{watched[i].Scope, watched[i].Key}] = &watched[i]
	}
	for i := range seen {
		r := &seen[i]
		w := Watched{Scope: r.Scope, Key: r.Key, Flow: r.Flow, First: r.First, Sender: r.Sender}
		if was := before[[2]string{r.Scope, r.Key}]; was != nil {
			w.Since = was.Since
			if was.First.Equal(r.First) {
				w.Marks = was.Marks
			}
		}
		n, interval := r.within(now, w.Marks)
		fresh := w.Since.IsZero()
		switch {
		case n >= threshold, !fresh && 2*n >= threshold:
			if fresh {
				w.Since = now
			}
			loops = append(loops, Looping{Watched: w, Duplicates: n, Interval: interval, Fresh: fresh})
		case now.Sub(r.Last) > loopHour:
			continue // idle for over an hour
		default:
			w.Since = time.Time{}
		}
		w.Marks = marked(w.Marks, Mark{now, r.Count})
		watch = append(watch, w)
	}
	// Prefer reported loops to candidates when truncating.
	slices.SortStableFunc(watch, func(a, b Watched) int {
		return cmp.Or(cmp.Compare(b.Since.Unix(), a.Since.Unix()), cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Key, b.Key))
	})
	return loops, watch[:min(len(watch), MaxWatched)]
}

// within returns the last hour's duplicate count and mean interval.
func (r *Resent) within(now time.Time, marks []Mark) (n int64, interval time.Duration) {
	n = r.Events
	if n > 1 {
		interval = r.Newest.Sub(r.Oldest) / time.Duration(n-1)
	}
	base := Mark{At: r.First} // no duplicates yet
	for _, m := range marks {
		if now.Sub(m.At) >= loopHour || base.At.Equal(r.First) {
			base = m
		}
	}
	if base.At.Equal(r.First) && now.Sub(r.First) > loopHour {
		return n, interval // no baseline sample
	}
	if counted := r.Count - base.Count; counted > n {
		return counted, r.Last.Sub(base.At) / time.Duration(counted)
	}
	return n, interval
}

// marked adds a sample and keeps the last hour's, plus one older.
func marked(marks []Mark, m Mark) []Mark {
	marks = slices.Clone(marks)
	for len(marks) > 1 && m.At.Sub(marks[1].At) >= loopHour {
		marks = marks[1:]
	}
	if len(marks) == 0 || m.At.Sub(marks[len(marks)-1].At) >= markEvery {
		marks = append(marks, m)
	}
	return marks
}

// FlowHours holds a flow's counts for the last hour and the previous 7 days.
type FlowHours struct {
	TenantFlow              string  // tenant:flow
	Duplicates, All         float64 // of the last hour; INVALID is in neither
	EarlierDuplicates, Were int64   // of the week before
}

// storms reports whether the duplicate ratio is factor times last week's. It is false without history.
func (h *FlowHours) storms(least, factor float64) bool {
	return h.Duplicates >= least && h.Were > 0 && h.Duplicates*float64(h.Were) >= factor*float64(h.EarlierDuplicates)*h.All
}

// JudgeStorms returns the flows with an unusual duplicate ratio, and which of them are
// new. A reported storm lasts until it falls below half the threshold.
func JudgeStorms(reported []string, hours []FlowHours) (storms []FlowHours, fresh []string) {
	for _, h := range hours {
		was := slices.Contains(reported, h.TenantFlow)
		if h.storms(StormLeast, stormFactor) || was && h.storms(StormLeast/2, stormFactor/2.0) {
			storms = append(storms, h)
			if !was {
				fresh = append(fresh, h.TenantFlow)
			}
		}
	}
	return storms, fresh
}

// LoopMonitorState is what the retry-loop monitor persists between runs.
type LoopMonitorState struct {
	Watched []Watched `json:"watched,omitempty"`
	Storms  []string  `json:"storms,omitempty"` // flows already reported
}

// OpenItems counts a tenant's events awaiting review. Kind is "drift" or "invalid".
type OpenItems struct {
	Tenant, Kind string
	Count        int64
}
