package try

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

// maxChanges bounds the records that a comparison lists. All are counted.
const maxChanges = 1000

// Comparison is the outcome under the other configuration, and how it differs.
type Comparison struct {
	Outcome
	Changed     int64        `json:"changed"`
	Transitions []Transition `json:"transitions"`
	Changes     []Change     `json:"changes"` // the first maxChanges
}

// Transition counts the records whose verdict changes in one way.
type Transition struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Records int64  `json:"records"`
}

// Change is a record whose verdict changes.
type Change struct {
	Address string `json:"address"`
	From    Side   `json:"from"`
	To      Side   `json:"to"`
}

// Side is a record's verdict under one configuration.
type Side struct {
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Key     string `json:"key,omitempty"`
	// PastWindow is the window, if the record is NEW only because it came after it.
	PastWindow string `json:"pastWindow,omitempty"`
	// HeldByOldKey is set if the record stays SEEN while a key from before the activation is live.
	HeldByOldKey bool `json:"heldByOldKey,omitempty"`
}

type changes struct {
	counts     [ledger.Invalid + 1][ledger.Invalid + 1]int64
	listed     []Change
	transition transition
}

// live is the verdict of a filter that gets the record when it is produced. A comparison uses
// it, because a change of the window would otherwise alter nothing.
func (v *verdict) live() ledger.Verdict {
	if v.pastWindow > 0 {
		return ledger.New
	}
	return v.Verdict
}

func (v *verdict) side() Side {
	if v.pastWindow > 0 {
		return Side{Verdict: v.live().String(), Key: v.key, PastWindow: setting.FormatDuration(v.pastWindow)}
	}
	return Side{Verdict: v.String(), Reason: v.reason, Key: v.key}
}

func (c *changes) add(rec *kgo.Record, scope string, from, to verdict) {
	held := c.transition.add(scope, &from, &to)
	if from.live() == to.live() {
		return
	}
	c.counts[from.live()][to.live()]++
	if len(c.listed) < maxChanges {
		change := Change{Address: address(rec).String(), From: from.side(), To: to.side()}
		change.To.HeldByOldKey = held
		c.listed = append(c.listed, change)
	}
}

func (c *changes) report(against Outcome) *Comparison {
	r := &Comparison{Outcome: against, Transitions: []Transition{}, Changes: append([]Change{}, c.listed...)}
	for from := ledger.New; from <= ledger.Invalid; from++ {
		for to := ledger.New; to <= ledger.Invalid; to++ {
			if n := c.counts[from][to]; n > 0 {
				r.Changed += n
				r.Transitions = append(r.Transitions, Transition{from.String(), to.String(), n})
			}
		}
	}
	return r
}
