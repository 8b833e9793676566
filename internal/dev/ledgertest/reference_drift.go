package ledgertest

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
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
	if c.PayloadSHA256 == reg.PayloadSHA256 {
		return true
	}
	sameCanonicalMode := c.HashMode == reg.HashMode && c.HashMode != ledger.HashRaw
	return sameCanonicalMode && c.CanonicalSHA256 == reg.CanonicalSHA256
}

func (c *refCopy) has(key string) bool {
	return slices.ContainsFunc(c.Keys, func(k ledger.Key) bool { return k.Key == key })
}

func isDocument(k ledger.Key) bool { return docalias.Is(k.Key) }

// refCopies are the records of one message, in the order of their registration. Its methods are the
// reference model's rule for changed payloads; start at drift. Their parameter by is the key that
// led the new record to this message.
type refCopies []*refCopy

func (all refCopies) delivered(reg *ledger.Registration) bool {
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.delivered && c.equals(reg) })
}

func (all refCopies) inReview(reg *ledger.Registration) bool {
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.item && c.equals(reg) })
}

// otherDocument reports whether reg, which matched by a key, only shares a number with the original.
func (all refCopies) otherDocument(reg *ledger.Registration, by string) bool {
	if reg.Document.Kind != "" {
		return ledger.WithoutIssuer(by) != ledger.WithoutIssuer(reg.Keys[0].Key)
	}
	if n := slices.IndexFunc(reg.Keys, isDocument); n > 0 {
		return !all[0].has(reg.Keys[n].Key)
	}
	onlyEnvelopeMatches := reg.Keys[0].Key != all[0].Keys[0].Key && ledger.NamesEnvelope(by)
	unknownAlias := func(k ledger.Key) bool { return !ledger.NamesEnvelope(k.Key) && !all[0].has(k.Key) }
	return onlyEnvelopeMatches || slices.ContainsFunc(reg.Keys[1:], unknownAlias)
}

// resent reports whether reg has come in this envelope before, if its payload is a known one.
func (all refCopies) resent(reg *ledger.Registration, by string) bool {
	if reg.Document.Kind != "" { // its key is its number, so only its bytes can tell
		return slices.ContainsFunc(all, func(c *refCopy) bool { return c.PayloadSHA256 == reg.PayloadSHA256 })
	}
	if by == reg.Keys[0].Key || ledger.NamesEnvelope(by) {
		return true
	}
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.Keys[0].Key == reg.Keys[0].Key && c.equals(reg) })
}

// reverted returns the copies from the last delivery on, if reg takes that delivery back: it brings
// an earlier version in a new envelope.
func (all refCopies) reverted(reg *ledger.Registration, by string) refCopies {
	if all.resent(reg, by) || !all.delivered(reg) {
		return nil
	}
	deliversVersion := func(c *refCopy) bool {
		return c.drift == ledger.ReasonCorrection || (c.delivered && c.has(by))
	}
	last := len(all) - 1
	for last > 0 && !deliversVersion(all[last]) {
		last--
	}
	if all[last].equals(reg) {
		return nil
	}
	return all[last:]
}

// expects reports whether the consumer waits for an original: it has only changes of the order,
// or the ship notice's cancellation.
func (all refCopies) expects(kind string) bool {
	has := slices.DeleteFunc(slices.Clone(all), func(c *refCopy) bool { return !c.delivered })
	if kind == docalias.Shipment {
		return has[0].Document.Kind != docalias.Cancellation && has[len(has)-1].Document.Kind == docalias.Cancellation
	}
	if kind == docalias.Release {
		return !slices.ContainsFunc(has, func(c *refCopy) bool { return !docalias.PrecedesRelease(c.Document.Kind) })
	}
	return docalias.IsOriginal(kind) && !slices.ContainsFunc(has, func(c *refCopy) bool { return c.Document.Kind != docalias.Change })
}

// rewrapped reports whether reg differs from a delivered version only in its attachments or mail text.
func (all refCopies) rewrapped(reg *ledger.Registration) bool {
	bare := func(r *ledger.Registration) string {
		if last := r.Keys[len(r.Keys)-1].Key; strings.HasPrefix(last, docalias.BarePrefix) {
			return last
		}
		return docalias.Bare(r.CanonicalSHA256)
	}
	return slices.ContainsFunc(all, func(c *refCopy) bool { return c.delivered && bare(&c.Registration) == bare(reg) })
}

// covers reports whether reg adds nothing to the package that was delivered last.
func (all refCopies) covers(reg *ledger.Registration) bool {
	for _, c := range slices.Backward(all) {
		if c.delivered && c.drift != ledger.ReasonRepeated {
			return docalias.Covers(c.CanonicalSHA256, reg.CanonicalSHA256)
		}
	}
	return false
}

// treatment returns the on_drift that applies to a duplicate, and the reason that its review item would have.
func (all refCopies) treatment(reg *ledger.Registration, by string) (on ledger.OnDrift, difference string) {
	otherNumber := slices.ContainsFunc(reg.Keys, func(k ledger.Key) bool { return ledger.HasNumber(k.Key) && k.Key != by })
	other := all.otherDocument(reg, by)
	isReport := reg.OnDrift == ledger.DriftReport
	confirmedOther := other && (otherNumber || docalias.IsFile(by))
	otherReport := isReport && reg.HashMode == all[0].HashMode

	switch {
	case strings.HasPrefix(by, docalias.BodyPrefix):
		return ledger.DriftReview, ledger.ReasonSameBody
	case other && reg.Document.Kind != "" && docalias.IsSecondForm(by):
		return ledger.DriftReview, ""
	case confirmedOther, otherReport:
		return ledger.DriftReview, ledger.ReasonOtherDocument
	case other, isReport:
		return ledger.DriftReview, ""
	case all.delivered(reg):
		return reg.OnDrift, ""
	case docalias.OtherSyntax(reg.Document.Kind, all[0].Document.Kind) && reg.OnDrift != ledger.DriftDrop:
		return ledger.DriftReview, ledger.ReasonOtherSyntax
	case reg.OnDrift == ledger.DriftDeclared && all.rewrapped(reg):
		return ledger.DriftReview, ""
	case all.expects(reg.Document.Kind) && !all.inReview(reg):
		return ledger.DriftDeclared, ""
	}
	return reg.OnDrift, ""
}

// drift is the rule of "Corrections" in ARCHITECTURE §4. It returns Result.Drift for a duplicate.
func (all refCopies) drift(reg *ledger.Registration, by string, now time.Time) string {
	if all.equalFile(reg) {
		return ledger.ReasonEqualFile
	}

	on, difference := all.treatment(reg, by)
	kafka := reg.Origin.Ingress == ledger.IngressKafka
	covered := reg.Document.Kind != "" && !all.otherDocument(reg, by) && all.covers(reg)
	if since := all.reverted(reg, by); kafka && since != nil && !covered {
		sameEnvelope := func(c *refCopy) bool { return c.equals(reg) && c.Document.Envelope == reg.Document.Envelope }
		if on == ledger.DriftPass && reg.Document.Kind != "" && slices.ContainsFunc(all, sameEnvelope) {
			on = ledger.DriftReview
		}
		return since.changeBack(reg, on)
	}

	itemWithSameBytes := func(c *refCopy) bool { return c.item && c.PayloadSHA256 == reg.PayloadSHA256 }
	switch {
	case all[0].equals(reg):
		return ""
	case all.delivered(reg), covered:
		return ledger.ReasonRepeated
	case on == ledger.DriftReview && slices.ContainsFunc(all, itemWithSameBytes):
		return difference
	case all.inReview(reg):
		return ledger.ReasonRepeated
	case on == ledger.DriftDrop:
		return ledger.ReasonDropped
	case on.Passes() && kafka && reg.HashMode == all[0].HashMode:
		kind := reg.Document.Kind
		isChange := docalias.Declares(kind) || (on == ledger.DriftDeclared && !docalias.IsOriginal(kind))
		if isChange && all.overtook(reg, now) {
			return ledger.ReasonLate
		}
		return ledger.ReasonCorrection
	}
	return difference
}

// overtook reports whether the last delivery, or the last before an original, has overtaken reg.
func (all refCopies) overtook(reg *ledger.Registration, now time.Time) bool {
	for _, c := range slices.Backward(all) {
		if !c.delivered {
			continue
		}
		elsewhere := c.Origin.Topic != reg.Origin.Topic || c.Origin.Partition != reg.Origin.Partition
		if elsewhere && docalias.Overtakes(c.RecordTime.UnixMilli(), reg.RecordTime.UnixMilli(), now.UnixMilli()) {
			return true
		}
		if !docalias.IsOriginal(c.Document.Kind) {
			return false
		}
	}
	return false
}

// changeBack is drift for a record that takes back the first of these copies.
func (all refCopies) changeBack(reg *ledger.Registration, on ledger.OnDrift) string {
	switch {
	case all.inReview(reg):
		return ledger.ReasonRepeated
	case on == ledger.DriftPass:
		return ledger.ReasonCorrection
	case on == ledger.DriftDrop:
		return ledger.ReasonDropped
	}
	return ledger.ReasonReverted
}

// onDrift adds a record to the copies of its row and returns Result.Drift, which a redelivery keeps.
func (r *Reference) onDrift(reg *ledger.Registration, row *ledger.Entry, by string) string {
	all := r.copies[row]
	if n := slices.IndexFunc(all, func(c *refCopy) bool { return c.Origin == reg.Origin }); n >= 0 {
		return all[n].drift
	}
	c := &refCopy{Registration: *reg, drift: all.drift(reg, by, r.clock())}
	seen := c.drift == "" && all[0].equals(reg)
	changed := !seen && c.drift != ledger.ReasonRepeated
	c.delivered = changed && (c.drift == ledger.ReasonCorrection || reg.Observe)
	c.item = changed && !c.delivered && c.drift != ledger.ReasonDropped
	r.copies[row] = append(all, c)
	return c.drift
}

// meetIssuers returns reg with the oldest live alias of its document, if it adds or omits the issuer.
func (r *Reference) meetIssuers(reg *ledger.Registration, now time.Time) *ledger.Registration {
	n := slices.IndexFunc(reg.Keys, isDocument)
	sendersOwnKey := n == 0 && reg.Document.Kind == ""
	if n < 0 || sendersOwnKey || reg.RecordClock {
		return reg
	}
	own := reg.Keys[n]
	known := slices.DeleteFunc(slices.Clone(r.documents), func(k ledger.Key) bool {
		sameDocument := ledger.WithoutIssuer(k.Key) == own.Key || k.Key == ledger.WithoutIssuer(own.Key)
		return k.Scope != own.Scope || !sameDocument || r.live(reg, k, now) == nil
	})
	if len(known) == 0 {
		return reg
	}

	// A row without an issuer belongs to the first issuer that meets it.
	namesIssuer := n == 0 && strings.Contains(own.Key, "/"+docalias.AnyVersion+"@")
	if namesIssuer {
		row := r.live(reg, known[0], now)
		r.owners[row] = cmp.Or(r.owners[row], own.Key)
		if r.owners[row] != own.Key {
			return reg
		}
	}

	met := *reg
	met.Keys = slices.Clone(reg.Keys)
	met.Keys[n].Key = known[0].Key
	severalIssuers := slices.ContainsFunc(known, func(k ledger.Key) bool { return k.Key != known[0].Key })
	if severalIssuers {
		met.OnDrift = ledger.DriftReview
	}
	return &met
}
