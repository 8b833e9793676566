package ledger

import (
	"context"
	"time"
)

// RecordAddress identifies a record in a raw topic, or an API request.
type RecordAddress struct {
	Topic     string // raw topic name or ID
	Partition int32
	Offset    int64
	// Client and Attempt identify an API request; Topic is then empty.
	Client, Attempt string
	// Text is the address as the user typed it, for the audit log.
	Text string
}

// Dismissal closes the open drifts and dead letters at an address. If there are none and
// the caller may see all tenants, it acknowledges the gap there. Nothing is produced.
type Dismissal struct {
	Tenants       Tenants
	Actor, Reason string
	DryRun        bool // return the result without writing
	Address       RecordAddress
	Attribute     bool // set Dismissed.By
}

// Values of Dismissed.State.
const (
	ActDismissed = "dismissed" // now or earlier; Action identifies the event
	ActOpen      = "open"      // dry run: it would be dismissed
	// ActReleased and ActRedriven mean that another action closed the item.
	ActReleased = "released"
	ActRedriven = "redriven"
	// ActQueued means that the item's release or redrive is under way.
	ActQueued = "queued"
	// ActAmbiguous means that several topics of this name match. Use the topic ID.
	ActAmbiguous = "ambiguous"
)

// Values of Dismissed.What.
const (
	WhatDrift      = "drift"
	WhatDeadLetter = "dead_letter"
	WhatGap        = "gap"
)

// Dismissed is the result of a Dismissal. Repeating it returns the same result.
type Dismissed struct {
	State      string
	Action     int64 // in dedup_action; 0 where nothing was done
	What       string
	Scope, Key string // empty for a gap
	By         Author // of Action, on request
}

// Author is who took an audited action, why and when.
type Author struct {
	Actor  string    `json:"actor"`
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`
}

// Dismisser closes review items. It returns ErrNotFound both for a missing item and for
// another tenant's.
type Dismisser interface {
	Dismiss(ctx context.Context, d *Dismissal) (*Dismissed, error)
}
