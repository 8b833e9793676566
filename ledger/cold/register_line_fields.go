package cold

import (
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// usualLine is enough bytes for most lines, so that their buffer does not grow in steps.
const usualLine = 512

// addLines adds an array of dedup_line: the records, then their aliases.
func (k *chunk) addLines(p *params) {
	size := usualLine * (len(k.Registrations) + len(k.aliases))
	c := newComposites(slices.Grow(k.scratch.lines[:0], size))

	for i := range k.Registrations {
		k.addLine(c, keyRef{of: i, head: k.heads[i]})
	}
	for _, alias := range k.aliases {
		k.addLine(c, alias)
	}

	k.scratch.lines = c.buf
	p.composites(c)
}

// addLine adds the fields of one dedup_line, in the order of the type. A new field goes last.
func (k *chunk) addLine(c *composites, ref keyRef) {
	i := ref.of
	r := &k.Registrations[i]

	c.begin()
	k.addKeyAndOrigin(c, ref)

	document := k.documentOf(ref)
	c.optional(document.Kind)
	c.optional(document.Envelope)
	c.optional(document.Number)
	c.optional(document.File)
	c.optional(document.Observed)
	c.optional(document.Name)

	c.textIf(r.Sender != "" && len(r.Keys) == 0, r.Sender)
	c.optionalTime(k.recordTime(i))

	c.bool(k.hasRecordClock(i))
	c.bool(k.observed(i))
	c.bool(r.HashRevised && k.Ingress != ledger.IngressImport)
	c.text(k.onDrift(i))

	c.optional(document.Accounts)
	c.optional(document.Sender)
	c.optional(document.Feed)
	c.optional(k.copyKey(ref))
	k.addNeighborFields(c, ref)
	c.optional(document.Issued)
	c.bool(r.Encloses(ref.key))

	c.end()
}

// addKeyAndOrigin adds a line's fields from nth to alias_of.
func (k *chunk) addKeyAndOrigin(c *composites, ref keyRef) {
	i := ref.of
	r := &k.Registrations[i]
	keyed := k.keyed(i)
	kafka := k.Ingress == ledger.IngressKafka

	var key, primary ledger.Key
	if len(r.Keys) > 0 {
		key = r.Keys[ref.key]
		primary = r.Keys[0]
	}

	c.int4(int32(c.n))   //nolint:gosec // nth: a few per record
	c.int4(int32(i + 1)) //nolint:gosec // line: at most MaxKafkaChunk
	c.int4If(keyed, ref.head)
	c.int4If(keyed, k.scope[i])
	c.int8If(keyed, key.Digest())

	c.int8(r.Bytes)
	c.int8If(k.Ingress != ledger.IngressAPI || k.calls, k.offsetOf(i))
	c.int4If(keyed, seconds(key.Window))
	c.int4If(kafka, r.Origin.Epoch)
	c.int4If(kafka, r.Origin.Partition)
	c.rawIf(kafka, pgtype.UUIDOID, r.Origin.Topic[:])

	c.text(r.TenantFlow)
	c.textIf(keyed, key.Scope)
	c.textIf(len(r.Keys) > 0, key.Key) // the event of a refused record names its key

	c.raw(pgtype.ByteaOID, r.PayloadSHA256[:])
	c.text(r.HashMode)
	c.rawIf(r.HashMode != ledger.HashRaw, pgtype.ByteaOID, r.CanonicalSHA256[:])

	c.optional(r.SourceService)
	c.textIf(!kafka, r.Origin.Client)
	c.textIf(!kafka, r.Origin.Attempt)
	c.optional(k.reason(i))
	c.textIf(ref.key > 0, primary.Key)
}

// documentOf returns what a line says about its document. A tombstone says nothing, an INVALID record
// only what searches need, and an alias only the kind.
func (k *chunk) documentOf(ref keyRef) ledger.Document {
	r := &k.Registrations[ref.of]
	switch {
	case r.IsTombstone(), r.IsHeldTombstone():
		return ledger.Document{}
	case !k.keyed(ref.of):
		d := &r.Document
		return ledger.Document{Number: d.Number, File: d.File, Name: d.Name, Sender: d.Sender, Feed: d.Feed}
	case ref.key > 0 && docalias.IsInvoiceName(r.Keys[ref.key].Key): // the row of its other form may have ended
		return ledger.Document{Kind: r.Document.Kind, Issued: r.Document.Issued}
	case ref.key > 0:
		return ledger.Document{Kind: r.Document.Kind}
	default:
		return r.Document
	}
}

// copyKey returns the key that the ledger may give a file in place of its own, or "".
func (k *chunk) copyKey(ref keyRef) string {
	if ref.key > 0 || !k.keyed(ref.of) || k.Ingress == ledger.IngressImport {
		return ""
	}
	return k.Registrations[ref.of].CopyKey()
}

// offsetOf returns a record's offset. API requests use their index instead, to order
// duplicates with equal timestamps.
func (k *chunk) offsetOf(i int) int64 {
	if k.calls {
		return int64(i + 1)
	}
	return k.Registrations[i].Origin.Offset
}

// recordTime returns a record's timestamp, or zero. An API request has none.
func (k *chunk) recordTime(i int) time.Time {
	if k.calls {
		return time.Time{}
	}
	return storable(k.Registrations[i].RecordTime)
}

// hasRecordClock reports whether a record's timestamp decides which window it is in.
func (k *chunk) hasRecordClock(i int) bool {
	return k.Registrations[i].RecordClock && k.keyed(i) && !k.calls
}

// observed reports whether observe mode sends a record to clean. It sends neither an imported
// file nor a record that clean has refused.
func (k *chunk) observed(i int) bool {
	return k.Registrations[i].Observe && k.Ingress != ledger.IngressImport && k.refused[i] != codeOutputRejected
}

// onDrift returns a record's on_drift as SQL spells it. A record without a row never passes.
func (k *chunk) onDrift(i int) string {
	if !k.keyed(i) {
		return "review"
	}

	switch k.Registrations[i].OnDrift {
	case ledger.DriftPass:
		return "pass"
	case ledger.DriftDeclared:
		return "declared"
	case ledger.DriftReport:
		return "report"
	case ledger.DriftDrop:
		return "drop"
	default:
		return "review"
	}
}
