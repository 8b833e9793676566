package ledgertest

import (
	"time"

	"dedupledger/ledger"
)

// refHeld names a payload that one flow has brought to a neighbor's row.
type refHeld struct {
	row             *ledger.Entry
	tenantFlow, key string
	hash            [32]byte
}

// meetNeighbor returns the row of another flow or year with which a document is held, its key, and the reason code.
func (r *Reference) meetNeighbor(reg *ledger.Registration, now time.Time) (row *ledger.Entry, by, reason string) {
	if !reg.HasPeers() && reg.Document.OtherYear == "" {
		return nil, "", ""
	}

	own := reg.Keys[0]
	for _, other := range r.numbered {
		first := &r.copies[other][0].Registration
		arePeers := reg.HasPeers() && first.HasPeers() && ledger.Tenant(other.Scope) == ledger.Tenant(own.Scope)
		switch {
		case !now.Before(other.ExpiresAt), other.Scope != own.Scope && !arePeers:
		case other.Key == own.Key && other.Scope != own.Scope:
			return other, other.Key, r.heldAs(reg, other, ledger.ReasonOtherFlow)
		case row == nil && other.Key == reg.Document.OtherYear && ledger.NearInTime(first.Document.Date, reg.Document.Date):
			row = other
		}
	}
	if row == nil {
		return nil, "", ""
	}
	return row, row.Key, r.heldAs(reg, row, ledger.ReasonOtherYear)
}

// heldAs returns the reason for a payload's first record, and ledger.ReasonRepeated for the others.
func (r *Reference) heldAs(reg *ledger.Registration, row *ledger.Entry, reason string) string {
	held := refHeld{row, reg.TenantFlow, reg.Keys[0].Key, reg.CanonicalSHA256}
	if reg.HashMode == ledger.HashRaw {
		held.hash = reg.PayloadSHA256
	}
	if first, known := r.held[held]; known && first != reg.Origin {
		return ledger.ReasonRepeated
	}
	r.held[held] = reg.Origin
	return reason
}
