package ledgertest

import (
	"slices"
	"strings"

	"dedupledger/ledger"
)

// refCopy is a record of a row's message, and what became of it. The first is the original.
type refCopy struct {
	ledger.Registration
	drift     string // as Result.Drift
	delivered bool
	item      bool // it has opened a review item, or has the bytes of one
}

func (c *refCopy) equals(reg *ledger.Registration) bool {
	return c.PayloadSHA256 == reg.PayloadSHA256 || c.HashMode == reg.HashMode && c.HashMode != ledger.HashRaw && c.CanonicalSHA256 == reg.CanonicalSHA256
}

func (c *refCopy) has(key string) bool {
	return slices.ContainsFunc(c.Keys, func(k ledger.Key) bool { return k.Key == key })
}

// ofEnvelope reports whether a key names a transmission rather than a document.
func ofEnvelope(key string) bool {
	scheme, _, _ := strings.Cut(key, ":")
	return slices.Contains([]string{"as2", "as4", "edifact", "oftp2", "sbdh", "x12"}, scheme)
}

// refCopies are the records of one message, in the order of their registration.
type refCopies []*refCopy

func (all refCopies) delivered(reg *ledger.Registration) bool {
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.delivered && c.equals(reg) })
}

func (all refCopies) inReview(reg *ledger.Registration) bool {
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.item && c.equals(reg) })
}

// otherDocument reports whether reg, which matched by a key, only shares a number with the original.
func (all refCopies) otherDocument(reg *ledger.Registration, by string) bool {
	return reg.Keys[0].Key != all[0].Keys[0].Key && ofEnvelope(by) ||
		slices.ContainsFunc(reg.Keys[1:], func(k ledger.Key) bool { return !ofEnvelope(k.Key) && !all[0].has(k.Key) })
}

// reverted returns the copies from the last delivery on, if reg takes that delivery back: it brings
// an earlier version in a new envelope.
func (all refCopies) reverted(reg *ledger.Registration, by string) refCopies {
	resent := slices.ContainsFunc(all, func(c *refCopy) bool { return c.Keys[0].Key == reg.Keys[0].Key && c.equals(reg) })
	if resent || by == reg.Keys[0].Key || ofEnvelope(by) || !all.delivered(reg) {
		return nil
	}
	last := len(all) - 1
	for last > 0 && all[last].drift != ledger.ReasonCorrection && (!all[last].delivered || !all[last].has(by)) {
		last--
	}
	if all[last].equals(reg) {
		return nil
	}
	return all[last:]
}

// drift is the rule of "Corrections" in ARCHITECTURE §4. It returns Result.Drift for a duplicate.
func (all refCopies) drift(reg *ledger.Registration, by string) string {
	on, kafka := reg.OnDrift, reg.Origin.Gate == ledger.IngressKafka
	if all.otherDocument(reg, by) {
		on = ledger.DriftReview
	}
	if since := all.reverted(reg, by); kafka && since.inReview(reg) {
		return ledger.ReasonRepeated
	} else if kafka && since != nil {
		return [...]string{ledger.DriftReview: ledger.ReasonReverted, ledger.DriftDrop: ledger.ReasonDropped, ledger.DriftPass: ledger.ReasonCorrection}[on]
	}
	switch {
	case all[0].equals(reg):
		return ""
	case all.delivered(reg):
		return ledger.ReasonRepeated
	case on == ledger.DriftReview && slices.ContainsFunc(all, func(c *refCopy) bool { return c.item && c.PayloadSHA256 == reg.PayloadSHA256 }):
		return ""
	case all.inReview(reg):
		return ledger.ReasonRepeated
	case on == ledger.DriftDrop:
		return ledger.ReasonDropped
	case on == ledger.DriftPass && kafka && reg.HashMode == all[0].HashMode:
		return ledger.ReasonCorrection
	}
	return ""
}

// onDrift adds a record to the copies of its row and returns Result.Drift, which a redelivery keeps.
func (r *Reference) onDrift(reg *ledger.Registration, row *ledger.Entry, by string) string {
	all := r.copies[row]
	if n := slices.IndexFunc(all, func(c *refCopy) bool { return c.Origin == reg.Origin }); n >= 0 {
		return all[n].drift
	}
	c := &refCopy{Registration: *reg, drift: all.drift(reg, by)}
	changed := c.drift != ledger.ReasonRepeated && (c.drift != "" || !all[0].equals(reg))
	c.delivered = changed && (c.drift == ledger.ReasonCorrection || reg.Observe)
	c.item = changed && !c.delivered && c.drift != ledger.ReasonDropped
	r.copies[row] = append(all, c)
	return c.drift
}
