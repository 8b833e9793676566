package ledger

import (
	"cmp"
	"slices"
	"time"
)

// Bounds of what is remembered of loops from look to look.
const (
	MaxWatched = 200 // keys of which counts are kept
	StormLeast = 100 // repeats in an hour, below which a share says nothing

	loopHour    = time.Hour
	markEvery   = 5 * time.Minute // between two counts that are kept
	stormFactor = 5               // times its own share of the week before
)

// Resent is a key that came again, as PostgreSQL has it now.
type Resent struct {
	Scope, Key     string // ledger scope and primary key of the row
	Flow           string
	First          time.Time // when the row was made
	Sightings      int64     // repeats within the hour that were kept one by one
	Oldest, Newest time.Time // the first and the last of these
	Count          int64     // all repeats of the row, kept or only counted
	Last           time.Time // when it came last
}

// Mark is how often a row had been repeated at a moment.
type Mark struct {
	At    time.Time `json:"at"`
	Count int64     `json:"count"`
}

// Watched is a key that came often: sightings are kept up to a number only, so
// how often it came in the last hour is told by the counts of before.
type Watched struct {
	Scope string    `json:"scope"`
	Key   string    `json:"key"`
	Flow  string    `json:"flow"`
	First time.Time `json:"first"`
	Since time.Time `json:"since,omitzero"` // it is told as a loop; zero: it is not
	Marks []Mark    `json:"marks,omitempty"`
}

// Looping is a key that comes again and again.
type Looping struct {
	Watched
	Repeats  int64         // within the hour, give or take five minutes
	Interval time.Duration // between two copies, on average
	Fresh    bool          // it was no loop at the look before
}

// JudgeLoops says which keys are in a loop: repeated so many times within an hour,
// and then until they come less than half as often. seen are the keys of watched,
// as they are now, and those that have come often since.
func JudgeLoops(now time.Time, threshold int64, watched []Watched, seen []Resent) (loops []Looping, watch []Watched) {
	before := make(map[[2]string]*Watched, len(watched))
	for i := range watched {
		before[[2]string{watched[i].Scope, watched[i].Key}] = &watched[i]
	}
	for i := range seen {
		r := &seen[i]
		w := Watched{Scope: r.Scope, Key: r.Key, Flow: r.Flow, First: r.First}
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
			loops = append(loops, Looping{Watched: w, Repeats: n, Interval: interval, Fresh: fresh})
		case now.Sub(r.Last) > loopHour:
			continue // it has ended long ago
		default:
			w.Since = time.Time{}
		}
		w.Marks = marked(w.Marks, Mark{now, r.Count})
		watch = append(watch, w)
	}
	// Those told stay before those that may come to it.
	slices.SortStableFunc(watch, func(a, b Watched) int {
		return cmp.Or(cmp.Compare(b.Since.Unix(), a.Since.Unix()), cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Key, b.Key))
	})
	return loops, watch[:min(len(watch), MaxWatched)]
}

// within is how often the key came in the last hour, and how far apart.
func (r *Resent) within(now time.Time, marks []Mark) (n int64, interval time.Duration) {
	n = r.Sightings
	if n > 1 {
		interval = r.Newest.Sub(r.Oldest) / time.Duration(n-1)
	}
	base := Mark{At: r.First} // nothing had come again
	for _, m := range marks {
		if now.Sub(m.At) >= loopHour || base.At.Equal(r.First) {
			base = m
		}
	}
	if base.At.Equal(r.First) && now.Sub(r.First) > loopHour {
		return n, interval // what was counted before the hour is not known
	}
	if counted := r.Count - base.Count; counted > n {
		return counted, r.Last.Sub(base.At) / time.Duration(counted)
	}
	return n, interval
}

// marked keeps the counts of an hour, and the one before them.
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

// FlowHours are the accounts of a flow: of the last hour, and of the 7 days before.
type FlowHours struct {
	Account          string  // tenant:flow
	Repeats, All     float64 // of the last hour; INVALID is in neither
	WasRepeats, Were int64   // of the week before
}

// storms reports whether the flow repeats five times as much as it used to. A flow
// without a week before is compared with nothing.
func (h *FlowHours) storms(least, factor float64) bool {
	return h.Repeats >= least && h.Were > 0 && h.Repeats*float64(h.Were) >= factor*float64(h.WasRepeats)*h.All
}

// JudgeStorms says which flows repeat far more than they used to, and which of
// these it did not say before. One that was told is told until it repeats less
// than half of that.
func JudgeStorms(reported []string, hours []FlowHours) (storms []FlowHours, fresh []string) {
	for _, h := range hours {
		was := slices.Contains(reported, h.Account)
		if h.storms(StormLeast, stormFactor) || was && h.storms(StormLeast/2, stormFactor/2.0) {
			storms = append(storms, h)
			if !was {
				fresh = append(fresh, h.Account)
			}
		}
	}
	return storms, fresh
}

// LookOut is what is remembered from look to look, by whoever looks.
type LoopMonitorState struct {
	Watched []Watched `json:"watched,omitempty"`
	Storms  []string  `json:"storms,omitempty"` // accounts told
}

// OpenItems are the sightings of a tenant that wait for a person: "drift" or
// "invalid".
type OpenItems struct {
	Tenant, Kind string
	Count        int64
}
