package state

import (
	"regexp"
	"strings"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// Dismissed names the review item that a dismissal has closed. It is the detail of the audit event.
type Dismissed struct {
	What      string    `json:"what"`               // as in ledger.Dismissed
	Origin    string    `json:"origin,omitempty"`   // of a held copy, a dead letter or the start of a gap
	Rejection uuid.UUID `json:"rejection,omitzero"` // of a rejected delivery, in place of Origin
	From      *int64    `json:"from,omitempty"`     // the offsets of a gap
	To        *int64    `json:"to,omitempty"`
}

// kafka:topic/partition/epoch/offset, with numbers that fit their columns.
var kafkaOrigin = regexp.MustCompile(`^kafka:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/\d{1,9}/-?\d{1,9}/\d{1,18}$`)

// maxOrigin is in bytes. It is above any client and attempt, and below the limit of an index entry.
const maxOrigin = 2000

// Valid reports whether PostgreSQL accepts the facts.
func (d *Dismissed) Valid() bool {
	switch {
	case d == nil:
		return false
	case d.Rejection != uuid.Nil:
		return true
	case strings.HasPrefix(d.Origin, "api:"):
		return d.What == ledger.WhatDrift && len(d.Origin) <= maxOrigin
	}
	return kafkaOrigin.MatchString(d.Origin)
}
