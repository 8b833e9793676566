package try

import (
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
)

const roundWindows = 11

// windows are the round durations that delays are grouped by and that are suggested.
func windows() [roundWindows]time.Duration {
	const day = setting.Day
	return [...]time.Duration{
		time.Second, time.Minute, 10 * time.Minute, time.Hour, 6 * time.Hour, day, 3 * day, 7 * day, 30 * day, 90 * day, rules.MaxWindow,
	}
}

// Delays says how long after the first record of a key its repeats came, by record timestamps.
type Delays struct {
	Within         []Within `json:"within"`
	LongestSeconds float64  `json:"longestSeconds"`
	// Window would catch every duplicate. It is empty if the longest allowed window would not.
	Window string `json:"window,omitempty"`
	// PastWindow counts repeats that came after their rule's window. They are NEW, except in a
	// backlog under window_clock: ledger.
	PastWindow int64 `json:"pastWindow"`
}

func (d *Delays) pastWindow() int64 {
	if d == nil {
		return 0
	}
	return d.PastWindow
}

// Within is the number of duplicates that a window catches.
type Within struct {
	Window     string `json:"window"`
	Duplicates int64  `json:"duplicates"`
}

// histogram counts delays, each under the shortest of windows that catches it.
type histogram struct {
	counts            [roundWindows]int64
	total, pastWindow int64
	longest           int64 // milliseconds
}

func (h *histogram) add(ms int64, pastWindow bool) {
	h.total++
	h.longest = max(h.longest, ms)
	if pastWindow {
		h.pastWindow++
	}
	for i, w := range windows() {
		if ms < w.Milliseconds() {
			h.counts[i]++
			return
		}
	}
}

func (h *histogram) report() *Delays {
	if h.total == 0 {
		return nil
	}
	d := &Delays{Within: []Within{}, LongestSeconds: float64(h.longest) / 1000, PastWindow: h.pastWindow}
	var caught int64
	for i, w := range windows() {
		if caught += h.counts[i]; h.counts[i] == 0 {
			continue
		}
		d.Within = append(d.Within, Within{setting.FormatDuration(w), caught})
		if caught == h.total {
			d.Window = setting.FormatDuration(w)
		}
	}
	return d
}
