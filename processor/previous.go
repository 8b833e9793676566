package processor

import (
	"context"

	"dedupledger/ledger"
)

// PayloadFinder looks up keys without registering them.
type PayloadFinder interface {
	// SamePayload returns the indexes of the registrations that have a live key with an
	// equal payload.
	SamePayload(ctx context.Context, regs []ledger.Registration) ([]int, error)
}

// usePreviousKeys gives a record its keys of the previous key version if one of them is
// live with the same payload. A resend is then SEEN, and a redelivered original still
// finds its own row. An alias would not do: it would also match the distinct documents
// that the previous version confused.
//
// The lookup needs no lock. If the row ends before the registration, the record is NEW
// under its previous key, and its copies find that row in the same way.
func (s *session) usePreviousKeys(ctx context.Context, b *batch) error {
	var candidates []*item
	var regs []ledger.Registration
	for i := range b.items {
		if it := &b.items[i]; it.previous != nil && s.cfg.Ledger.Previous != nil {
			r := *it.reg
			applyKeyed(&r, it.previous, s.cfg.Input, it.rec)
			r.Keys = b.key(it.previous.Key, it.previous.Aliases)
			candidates, regs = append(candidates, it), append(regs, r)
		}
	}
	if len(regs) == 0 {
		return nil
	}
	found, err := s.cfg.Ledger.Previous.SamePayload(ctx, regs)
	if err != nil {
		return err
	}
	for _, i := range found {
		it := candidates[i]
		*it.reg, it.observe, it.noPayload = regs[i], it.previous.Observe, it.previous.NoPayload
	}
	return nil
}
