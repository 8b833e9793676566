package memledger

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// maxItems bounds the review items that are remembered. Beyond it, a copy that the filter would
// hold as drift.repeated has the reason of its first.
const maxItems = 100_000

func isDocument(k ledger.Key) bool { return docalias.Is(k.Key) }

// otherDocument is dedup_other_documents for a record whose nth key found a row.
func (m *Ledger) otherDocument(found *Row, r *ledger.Registration, nth int, res *ledger.Result) bool {
	if r.Document.Kind != "" {
		return nth > 0 || isFile(r) && res.Matched != ""
	}
	if n := slices.IndexFunc(r.Keys, isDocument); n > 0 {
		of, _ := m.Find(r, r.Keys[n:n+1])
		return of != found
	}
	if res.Matched != "" && ledger.NamesEnvelope(r.Keys[nth].Key) {
		return true
	}
	return slices.ContainsFunc(r.Keys[1:], func(alias ledger.Key) bool {
		of, _ := m.Find(r, []ledger.Key{alias})
		return of != found && !ledger.NamesEnvelope(alias.Key)
	})
}

// meetIssuers is dedup_meet_issuers. It changes r.
func (m *Ledger) meetIssuers(r *ledger.Registration) {
	n := slices.IndexFunc(r.Keys, isDocument)
	if n < 0 || n == 0 && r.Document.Kind == "" || r.RecordClock {
		return
	}
	own, bare := r.Keys[n], r.Keys[n]
	bare.Key = ledger.WithoutIssuer(own.Key)
	switch known := m.issuersOf(&bare); {
	case own == bare:
		if m.first(&own) == nil {
			r.Keys[n].Key = cmp.Or(known.first, own.Key)
		}
		if known.several {
			r.OnDrift = ledger.DriftReview
		}
	case m.first(&bare) != nil && cmp.Or(known.first, own.Key) == own.Key:
		if r.Keys[n] = bare; n == 0 && known.first == "" && strings.Contains(own.Key, "/"+docalias.AnyVersion+"@") {
			m.noteIssuer(m.first(&bare), own)
		}
	}
}

// issuers are the stored aliases that differ only in their issuer.
type issuers struct {
	first   string
	row     *Row // of first
	several bool
}

// issuersOf returns those of an alias without an issuer. They end with the row of the first.
func (m *Ledger) issuersOf(bare *ledger.Key) issuers {
	if known := m.issuers[m.digest(bare)]; m.isLive(known.row) {
		return known
	}
	return issuers{}
}

func (m *Ledger) noteIssuer(of *Row, k ledger.Key) {
	full := k.Key
	if k.Key = ledger.WithoutIssuer(full); k.Key != full {
		known := m.issuersOf(&k)
		m.issuers[m.digest(&k)] = issuers{cmp.Or(known.first, full), cmp.Or(known.row, of), known.row != nil}
	}
}

// reverts is dedup_reverts: r brings a delivered payload in a new envelope, after another version.
// It changes r.
func (m *Ledger) reverts(of *Row, r *ledger.Registration, nth int) bool {
	ownKey := r.Document.Kind != ""
	if !ownKey && (nth == 0 || ledger.NamesEnvelope(r.Keys[nth].Key)) {
		return false
	}
	v := versionOf(of, r, cmp.Or(r.Document.Envelope, r.Keys[0].Key))
	newEnvelope := m.note(v)
	replaced := of.corrected != 0 && of.corrected != Short(&v.hash) && m.hasPayload(of, r)
	if !ownKey {
		return newEnvelope && replaced
	}
	firstEnvelope := of.envelope == m.shortText(r.Document.Envelope) && of.canonical == Short(&v.hash)
	if replaced && r.OnDrift == ledger.DriftPass && (firstEnvelope || !newEnvelope) {
		r.OnDrift = ledger.DriftReview
	}
	return m.note(version{of: of, hash: r.PayloadSHA256, envelope: "any"}) && of.payload != Short(&r.PayloadSHA256) && replaced
}

// rewrapped is dedup_rewrapped. It notes r.
func (m *Ledger) rewrapped(of *Row, r *ledger.Registration) bool {
	if r.OnDrift != ledger.DriftDeclared || r.Document.Kind == "" {
		return false
	}

	bare := docalias.Bare(r.CanonicalSHA256)
	for _, k := range r.Keys {
		if strings.HasPrefix(k.Key, docalias.BarePrefix) {
			bare = k.Key
		}
	}
	newDocument := m.note(version{of: of, envelope: bare})
	first := versionOf(of, r, bare)
	if newDocument {
		m.note(first)
	}
	_, sameWrapping := m.keys[m.digestOf(first)]
	return !sameWrapping
}

// noteStanding keeps what dedup_standing_hashes returns. A bare document covers no other copy.
func (m *Ledger) noteStanding(of *Row, r *ledger.Registration) {
	delete(m.standing, of)
	if r.Document.Kind != "" && docalias.MayBePackage(r.CanonicalSHA256) {
		m.standing[of] = r.CanonicalSHA256
	}
}

// expects is dedup_follows.
func (m *Ledger) expects(of *Row, kind string) bool {
	return docalias.IsOriginal(kind) && of.onlyChanges || kind == docalias.Release && of.unreleased ||
		kind == docalias.Shipment && of.cancelled && of.kind != m.shortText(docalias.Cancellation)
}

// otherSyntax is docalias.OtherSyntax for a row.
func (m *Ledger) otherSyntax(of *Row, kind string) bool {
	syntax, amount, isInvoice := strings.Cut(kind, "/")
	return isInvoice && of.kind == m.shortText(docalias.InvoiceKind(map[string]string{"ubl": "cii", "cii": "ubl"}[syntax], amount))
}

// onDrift returns ledger.Result.Drift as PostgreSQL would, and notes what becomes of the payload.
func (m *Ledger) onDrift(found *Row, r *ledger.Registration, nth int, res *ledger.Result) (code string) {
	if isFile(r) && res.Matched == "" && m.equalFile(found, r) {
		return ledger.ReasonEqualFile
	}

	verdict, reason := ledger.Judge(r, &res.Entry)
	covered := nth == 0 && docalias.Covers(m.standing[found], r.CanonicalSHA256)
	reverts := m.reverts(found, r, nth) && !covered
	if verdict != ledger.Drift && !reverts {
		return ""
	}
	on := r.OnDrift
	other := m.otherDocument(found, r, nth, res)
	v := versionOf(found, r, "")
	translated := !other && !reverts && on != ledger.DriftDrop && m.otherSyntax(found, r.Document.Kind)
	sameInvoice := isSameInvoice(r, res)
	if m.rewrapped(found, r) || other || translated || sameInvoice || on == ledger.DriftReport {
		on = ledger.DriftReview
	}
	if sameInvoice && r.OnDrift == ledger.DriftDrop {
		on = ledger.DriftDrop
	}
	item := v
	if reverts {
		item.replaces = found.corrected
	}
	switch bytes, inReview := m.items[m.digestOf(item)]; {
	case covered, !reverts && m.hasPayload(found, r), inReview && (reverts || on != ledger.DriftReview || bytes != Short(&r.PayloadSHA256)):
		return ledger.ReasonRepeated
	case !reverts && !inReview && !other && reason != ledger.ReasonNotComparable && m.expects(found, r.Document.Kind):
		code = ledger.ReasonCorrection
	case on == ledger.DriftDrop:
		code = ledger.ReasonDropped
	case on == ledger.DriftPass && reverts, on.Passes() && !reverts && reason != ledger.ReasonNotComparable:
		code = ledger.ReasonCorrection
	case reverts:
		code = ledger.ReasonReverted
	case sameInvoice:
		code = ledger.ReasonSameInvoice
	case translated:
		code = ledger.ReasonOtherSyntax
	case strings.HasPrefix(r.Keys[nth].Key, docalias.BodyPrefix):
		code = ledger.ReasonSameBody
	case r.OnDrift == ledger.DriftReport && reason != ledger.ReasonNotComparable,
		other && isFile(r),
		other && slices.ContainsFunc(r.Keys, func(k ledger.Key) bool { return ledger.HasNumber(k.Key) && k != r.Keys[nth] }):
		code = ledger.ReasonOtherDocument
	}
	declared := on == ledger.DriftDeclared || docalias.Declares(r.Document.Kind) || m.expects(found, r.Document.Kind)
	if code == ledger.ReasonCorrection && declared && !reverts && !docalias.IsOriginal(r.Document.Kind) &&
		found.partition != r.Origin.Partition && docalias.Overtakes(found.delivered, r.RecordTime.UnixMilli(), m.Now.UnixMilli()) {
		code = ledger.ReasonLate
	}
	if code == ledger.ReasonCorrection || r.Observe {
		if m.note(v); !other {
			if at := r.RecordTime.UnixMilli(); !docalias.IsOriginal(r.Document.Kind) || at > found.delivered {
				found.delivered, found.partition = at, r.Origin.Partition
			}
			found.corrected = Short(&v.hash)
			m.noteStanding(found, r)
			found.unreleased = found.unreleased && docalias.PrecedesRelease(r.Document.Kind)
			found.onlyChanges, found.cancelled = found.onlyChanges && r.Document.Kind == docalias.Change, r.Document.Kind == docalias.Cancellation
		}
	} else if code != ledger.ReasonDropped && len(m.items) < maxItems {
		m.items[m.digestOf(item)] = Short(&r.PayloadSHA256)
	}
	return code
}

// version is a payload of a row's message, in the envelope with a primary key or in any.
type version struct {
	of       *Row
	hash     [32]byte
	envelope string
	replaces uint64 // of a change back's review item: Row.corrected at that time
}

func versionOf(of *Row, r *ledger.Registration, envelope string) version {
	if r.HashMode == ledger.HashRaw {
		return version{of: of, hash: r.PayloadSHA256, envelope: envelope}
	}
	return version{of: of, hash: r.CanonicalSHA256, envelope: envelope}
}

func (m *Ledger) digestOf(v version) digest {
	return digest{maphash.Comparable(m.seeds[0], v), maphash.Comparable(m.seeds[1], v)}
}

// note remembers a version, and reports whether it is new.
func (m *Ledger) note(v version) bool {
	d := m.digestOf(v)
	_, known := m.keys[d]
	m.keys[d] = 0
	return !known
}

// hasPayload reports whether r's payload is the first or a delivered one of a row's message.
func (m *Ledger) hasPayload(of *Row, r *ledger.Registration) bool {
	_, corrected := m.keys[m.digestOf(versionOf(of, r, ""))]
	v, _ := ledger.Judge(r, new(m.entry(of, r)))
	return corrected || v != ledger.Drift
}
