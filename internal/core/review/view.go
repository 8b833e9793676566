package review

import (
	"time"

	"dedupledger/ledger"
)

// View says when the author of a request read what it rests on. The zero value accepts any change.
type View struct {
	At            time.Time // by PostgreSQL's clock
	Actor, Reason string
}

// Misses reports whether a decision came after the view. One with the request's own author and reason does not
// count, because a request may be repeated.
func (v *View) Misses(by ledger.Author) bool {
	return !v.At.IsZero() && by.At.After(v.At) && (by.Actor != v.Actor || by.Reason != v.Reason)
}

// Decision is a release, redrive, dismissal, rejection or reopen.
type Decision struct {
	ledger.Author
	Kind  string `json:"kind"`  // of its audit event
	Place string `json:"place"` // "" for a reopen
}

// Message names what a request decides about.
type Message struct {
	Scope  string `json:"scope"`
	RowKey string `json:"rowKey"`
	// Key and SHA256 are those of a held copy. They find the release of an equal file, which gets a row of its own.
	Key    string `json:"key"`
	SHA256 string `json:"sha256"`

	Only string `json:"only,omitempty"` // the one kind of decision that matters; default: all
}
