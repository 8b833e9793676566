package ledger

import "context"

// Place is where a record lies, as people name it: a record of a raw topic, or a call
// of the API.
type RecordAddress struct {
	Topic     string // a raw topic's name, or the text of its id
	Partition int32
	Offset    int64
	// Client and Attempt are of a call; Topic is "" then.
	Client, Attempt string
	// Text is how the act is recorded: as the place was written.
	Text string
}

// Dismissal closes what waits for a person at a place: open drifts, dead letters and,
// where the place has neither and the caller may see all tenants, the gap that it
// lies in. Nothing is sent.
type Dismissal struct {
	Tenants       Tenants
	Actor, Reason string
	DryRun        bool // the same answer, and nothing is written
	Place         RecordAddress
}

// What became of a dismissal.
const (
	ActDismissed = "dismissed" // by this act or by one before, whose id it then is
	ActOpen      = "open"      // of a dry run: it would be dismissed
	// ActReleased and ActRedriven: another act has it.
	ActReleased = "released"
	ActRedriven = "redriven"
	// ActAmbiguous: several topics of this name have something there. Write the topic's
	// id in place of its name.
	ActAmbiguous = "ambiguous"
)

// What waits.
const (
	WhatDrift      = "drift"
	WhatDeadLetter = "dead_letter"
	WhatGap        = "gap"
)

// Dismissed is the answer. Asked again it is the same.
type Dismissed struct {
	State      string
	Action     int64 // in dedup_action; 0 where nothing was done
	What       string
	Scope, Key string // "" of a gap
}

// Dismisser acts by a person's word. ErrNotFound: nothing waits or has waited at the
// place, or it is not the caller's; the two are not told apart.
type Dismisser interface {
	Dismiss(ctx context.Context, d *Dismissal) (*Dismissed, error)
}
