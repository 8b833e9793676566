package processor

import (
	"context"
	"slices"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// PayloadFinder looks up keys without registering them.
type PayloadFinder interface {
	// SamePayload returns the indexes of the registrations that have a live key with an
	// equal payload.
	SamePayload(ctx context.Context, regs []ledger.Registration) ([]int, error)
}

// RuleHistory is an optional part of Keyer. Without it, a change of key rules can make a
// resend NEW.
type RuleHistory interface {
	// EarlierRules returns the replaced rules whose keys may be live, newest first.
	EarlierRules() []topics.EarlierRules
	// LedgerScopeAt is LedgerScope under the rules that were active when a key was first seen.
	LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string
}

// ledgerScopeOf returns the ledger scope of an output's key.
func (s *session) ledgerScopeOf(o *topics.Output) string {
	if history, ok := s.cfg.Keyer.(RuleHistory); ok {
		return history.LedgerScopeAt(o.Scope, o.Key, o.FirstSeenAt)
	}
	return s.cfg.Keyer.LedgerScope(o.Scope, o.Key)
}

// usePreviousKeys gives a record its keys under replaced rules if one of them is live with
// the same payload. A resend is then SEEN, and a redelivered original still finds its own
// row. An alias would not do: it would also match the distinct documents that those rules
// confused.
//
// The lookup needs no lock, because an activation fences the filters that make such keys.
// If the row ends before the registration, the record is NEW under its previous key, and
// its copies find that row in the same way.
func (s *session) usePreviousKeys(ctx context.Context, b *batch) error {
	if s.cfg.Ledger.Previous == nil {
		return nil
	}
	c, err := s.previousKeys(ctx, b)
	if err != nil || len(c.regs) == 0 {
		return err
	}
	if _, err := s.verifyOrigins(ctx, s.startLookup(ctx, c.asBatch())()); err != nil {
		return err // PostgreSQL has lost the row of such a key
	}
	found, err := s.cfg.Ledger.Previous.SamePayload(ctx, c.regs)
	if err != nil {
		return err
	}
	slices.Sort(found)
	for _, i := range slices.Backward(found) { // so the newest rules win
		it := c.of[i].item
		*it.reg, it.observe, it.noPayload = c.regs[i], c.of[i].observe, c.of[i].noPayload
	}
	return nil
}

// previousKeys returns the registrations that the batch would have under replaced rules.
func (s *session) previousKeys(ctx context.Context, b *batch) (*candidates, error) {
	c := &candidates{}
	for i := range b.items {
		it := &b.items[i]
		for keyed := it.previous; keyed != nil; keyed = keyed.Previous {
			r := *it.reg
			applyKeyed(&r, keyed, s.cfg.Input, it.rec)
			c.add(it, &r, keyed)
		}
	}
	history, ok := s.cfg.Keyer.(RuleHistory)
	if !ok {
		return c, nil
	}
	for _, rules := range history.EarlierRules() {
		d := decoder{input: rules.Input, keyer: rules.Keyer, maxRecord: s.cfg.MaxRecord}
		if rules.Avro {
			d.values = s.cfg.Values
		}
		for i := range b.items {
			it := &b.items[i]
			if !rules.Differ(it.reg.Account) {
				continue
			}
			var r ledger.Registration
			keyed, err := d.decode(ctx, &r, it.rec, it.reg.Origin, s.routes[it.rec.Topic])
			if err != nil {
				return nil, err
			}
			c.add(it, &r, &keyed)
		}
	}
	return c, nil
}

// candidates are registrations that items may get in place of their own.
type candidates struct {
	regs []ledger.Registration
	of   []candidate // parallel to regs
}

type candidate struct {
	item               *item
	observe, noPayload bool
}

// add skips a registration without a key, one that the item's own covers, and one of
// another tenant, whose rows must not hold back this tenant's record.
func (c *candidates) add(it *item, r *ledger.Registration, keyed *ledger.Keyed) {
	otherTenant := it.reg.Account != ledger.UnreadableScope && ledger.Tenant(r.Account) != ledger.Tenant(it.reg.Account)
	if r.Reason != "" || otherTenant || covers(it.reg.Keys, keyed) {
		return
	}
	r.Keys = appendKeys(nil, keyed.Key, keyed.Aliases)
	c.regs, c.of = append(c.regs, *r), append(c.of, candidate{it, keyed.Observe, keyed.NoPayload})
}

// covers reports whether keys have the primary key of keyed, and all its aliases.
func covers(keys []ledger.Key, keyed *ledger.Keyed) bool {
	if len(keys) == 0 || keys[0].Scope != keyed.Key.Scope || keys[0].Key != keyed.Key.Key {
		return false
	}
	for _, alias := range keyed.Aliases {
		if !slices.ContainsFunc(keys, func(k ledger.Key) bool { return k.Key == alias }) {
			return false
		}
	}
	return true
}

// asBatch returns the candidates as items, for the cache lookup.
func (c *candidates) asBatch() *batch {
	items := make([]item, len(c.regs))
	for i := range items {
		items[i] = item{part: c.of[i].item.part, reg: &c.regs[i]}
	}
	return &batch{items: items}
}
