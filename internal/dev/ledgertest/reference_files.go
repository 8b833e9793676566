package ledgertest

import (
	"slices"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// sameTransfer reports whether two files came on one flow under one transport ID.
func (c *refCopy) sameTransfer(reg *ledger.Registration) bool {
	return reg.Document.Envelope != "" && c.Document.Envelope == reg.Document.Envelope && c.TenantFlow == reg.TenantFlow
}

// transmissions returns the first copy of a file, and the equal ones that were no resends.
func (all refCopies) transmissions() refCopies {
	return slices.DeleteFunc(slices.Clone(all), func(c *refCopy) bool { return c != all[0] && (!c.has(all[0].Keys[0].Key) || !c.item && !c.delivered) })
}

// equalFile reports whether a file equals the first of these copies, and may be no resend.
func (all refCopies) equalFile(reg *ledger.Registration) bool {
	if !docalias.IsFile(reg.Keys[0].Key) || !all[0].has(reg.Keys[0].Key) {
		return false
	}
	if !slices.ContainsFunc(all, func(c *refCopy) bool { return c.equals(reg) }) { // its mail has a new text
		return false
	}
	if reg.Document.Kind != docalias.OnceFile {
		return !slices.ContainsFunc(all.transmissions(), func(c *refCopy) bool { return c.sameTransfer(reg) })
	}

	sender := docalias.SenderOn(reg.TenantFlow, reg.Document.Sender, reg.Document.Envelope)
	sameSender := func(c *refCopy) bool { return c.sender().ID() == sender.ID() }
	return sender.Differs(all[0].sender()) && !slices.ContainsFunc(all.transmissions(), sameSender)
}

func (c *refCopy) sender() docalias.Sender {
	return docalias.SenderOn(c.TenantFlow, c.Document.Sender, c.Document.Envelope)
}

// transferOf names a file's transport ID within its ledger scope and flow.
func transferOf(reg *ledger.Registration) [3]string {
	return [3]string{reg.Keys[0].Scope, reg.TenantFlow, reg.Document.Envelope}
}

// meetTransfer returns the live row of the first file with reg's transport ID, and that row's key.
func (r *Reference) meetTransfer(reg *ledger.Registration, now time.Time) (*ledger.Entry, string) {
	if row := r.transfers[transferOf(reg)]; row != nil && now.Before(row.ExpiresAt) {
		return row, row.Key
	}
	return nil, ""
}

// noteTransfer remembers the row that a file has made or met.
func (r *Reference) noteTransfer(reg *ledger.Registration, row *ledger.Entry, now time.Time) {
	if known, _ := r.meetTransfer(reg, now); known == nil && docalias.IsFile(row.Key) && reg.Document.Envelope != "" {
		r.transfers[transferOf(reg)] = row
	}
}
