package cold

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// params are the arguments that dedup_register_7 and dedup_call_5 share.
func (k *chunk) params(keep int) (*params, error) {
	p := &params{values: make([][]byte, 0, registerArgs+7), oids: make([]uint32, 0, registerArgs+7)}
	p.int2(int16(k.Gate))
	p.int4(int32(keep)) //nolint:gosec // a small setting
	p.array(pgtype.TextArrayOID, textArray(k.scopes))
	entry, both := k.entries()
	p.sparse(pgtype.TextArrayOID, entry, both)
	p.array(pgtype.Int4ArrayOID, k.windows(false))
	if err := k.addAdvances(p); err != nil {
		return nil, err
	}
	k.addTotals(p)
	k.addLines(p)
	k.addTakeovers(p)
	return p, nil
}

func textArray(all []string) *array {
	a := texts(len(all))
	for _, s := range all {
		a.text(s)
	}
	return a
}

// windows returns the longest window of each scope on one clock, and 0 for the others. A scope
// is on the records' clock if any of its records is.
func (k *chunk) windows(recordClock bool) *array {
	longest, timed := make([]time.Duration, len(k.scopes)), make([]bool, len(k.scopes))
	for i, scope := range k.scope {
		if r := &k.Registrations[i]; scope > 0 {
			longest[scope-1] = max(longest[scope-1], r.Keys[0].Window)
			timed[scope-1] = timed[scope-1] || r.RecordClock && !k.calls
		}
	}
	all := int4s(len(longest))
	for i, window := range longest {
		if timed[i] != recordClock {
			window = 0
		}
		all.int32(seconds(window))
	}
	return all
}

// addClocks says which scopes and records have window_clock: record, or adds nulls if none has.
func (k *chunk) addClocks(p *params) {
	clocks, some := newArray(pgtype.BoolOID, len(k.Registrations), 1), false
	for i := range k.Registrations {
		timed := k.Registrations[i].RecordClock && k.keyed(i)
		clocks.bool(timed)
		some = some || timed
	}
	p.sparse(pgtype.Int4ArrayOID, k.windows(true), some)
	p.sparse(pgtype.BoolArrayOID, clocks, some)
}

// addObserved says which records observe mode sends to clean, or adds null if it sends none.
func (k *chunk) addObserved(p *params) {
	observed, some := newArray(pgtype.BoolOID, len(k.Registrations), 1), false
	for i := range k.Registrations {
		sent := k.Registrations[i].Observe && k.refused[i] != codeOutputRejected
		observed.bool(sent)
		some = some || sent
	}
	p.sparse(pgtype.BoolArrayOID, observed, some)
}

// addOnDrift adds the on_drift of each record, or null as dedup_on_drift_4 allows.
func (k *chunk) addOnDrift(p *params) {
	if !k.some(func(r *ledger.Registration) bool { return r.OnDrift != ledger.DriftReview || r.Document.Kind != "" }) {
		p.add(pgtype.TextArrayOID, nil)
		return
	}
	all := texts(len(k.Registrations))
	for i := range k.Registrations {
		switch on := k.Registrations[i].OnDrift; {
		case on == ledger.DriftPass && k.keyed(i):
			all.text("pass")
		case on == ledger.DriftDeclared && k.keyed(i):
			all.text("declared")
		case on == ledger.DriftReport:
			all.text("report")
		case on == ledger.DriftDrop:
			all.text("drop")
		default:
			all.text("review")
		}
	}
	p.array(pgtype.TextArrayOID, all)
}

// addRevised adds HashRevised of each record, or null if it matters for none.
func (k *chunk) addRevised(p *params) {
	if !k.some(func(r *ledger.Registration) bool { return r.HashRevised && r.OnDrift == ledger.DriftPass }) {
		p.add(pgtype.BoolArrayOID, nil)
		return
	}
	all := newArray(pgtype.BoolOID, len(k.Registrations), 1)
	for i := range k.Registrations {
		all.bool(k.Registrations[i].HashRevised)
	}
	p.array(pgtype.BoolArrayOID, all)
}

func (k *chunk) some(has func(*ledger.Registration) bool) bool {
	for i := range k.Registrations {
		if has(&k.Registrations[i]) {
			return true
		}
	}
	return false
}

// addAdvances adds an array of dedup_advance_1.
func (k *chunk) addAdvances(p *params) error {
	c := newComposites(make([]byte, 0, 320*len(k.advances)))
	for i, first := range k.firsts() {
		a := &k.Advances[k.advances[i]]
		outputs, err := outputsText(a.Outputs)
		if err != nil {
			return err
		}
		c.begin()
		c.raw(pgtype.UUIDOID, a.Partition.Topic[:])
		c.int4(a.Partition.Partition)
		c.raw(pgtype.UUIDOID, a.Claim[:])
		c.int8(a.Seq)
		for _, at := range [...]ledger.Position{a.D, a.NewD, a.W, first} {
			c.int4(at.Epoch)
			c.int8(at.Offset)
		}
		c.text(outputs)
		c.end()
	}
	p.composites(c)
	return nil
}

// firsts returns the lowest record position per advance, or NewD if it has no records. At
// or above the old decided offset, nothing is a redelivery.
func (k *chunk) firsts() []ledger.Position {
	first := make([]ledger.Position, len(k.advances))
	for i, index := range k.advances {
		first[i] = k.Advances[index].NewD
	}
	for i := range k.Registrations {
		if a := k.advance[i]; a > 0 {
			if at := k.Registrations[i].Origin.At(); at.Less(first[a-1]) {
				first[a-1] = at
			}
		}
	}
	return first
}

func outputsText(o ledger.Outputs) (string, error) {
	if o == nil {
		return "{}", nil
	}
	text, err := json.Marshal(o)
	if err != nil {
		return "", fmt.Errorf("encoding output end offsets: %w", err)
	}
	return string(text), nil
}

// addTotals adds an array of dedup_total_1.
func (k *chunk) addTotals(p *params) {
	type total struct{ records, bytes int64 }
	totals := make(map[string]*total, len(k.scopes))
	for i := range k.Registrations {
		r := &k.Registrations[i]
		t := totals[r.Account]
		if t == nil {
			t = &total{}
			totals[r.Account] = t
		}
		t.records++
		t.bytes += r.Bytes
	}
	c := newComposites(make([]byte, 0, 80*len(totals)))
	for account, t := range totals {
		c.begin()
		c.text(account)
		c.int8(t.records)
		c.int8(t.bytes)
		c.end()
	}
	p.composites(c)
}

// usualLine is enough bytes for most lines, so that their buffer does not grow in steps.
const usualLine = 384

// addLines adds an array of dedup_line_1: the records, then their aliases.
func (k *chunk) addLines(p *params) {
	c := newComposites(slices.Grow(k.scratch.lines[:0], usualLine*(len(k.Registrations)+len(k.aliases))))
	for i := range k.Registrations {
		k.addLine(c, keyRef{of: i, head: k.heads[i]})
	}
	for _, alias := range k.aliases {
		k.addLine(c, alias)
	}
	k.scratch.lines = c.buf
	p.composites(c)
}

func (k *chunk) addLine(c *composites, ref keyRef) {
	i, r := ref.of, &k.Registrations[ref.of]
	keyed, kafka := k.keyed(i), k.Gate == ledger.IngressKafka
	var key, primary ledger.Key
	if len(r.Keys) > 0 {
		key, primary = r.Keys[ref.key], r.Keys[0]
	}
	c.begin()
	c.int4(int32(c.n))   //nolint:gosec // a few per record
	c.int4(int32(i + 1)) //nolint:gosec // at most MaxKafkaChunk
	c.int4If(keyed, ref.head)
	c.int4If(keyed, k.scope[i])
	c.int8If(keyed, key.Digest())
	c.int8(r.Bytes)
	c.int8If(k.Gate != ledger.IngressAPI || k.calls, k.offsetOf(i))
	c.int4If(keyed, seconds(key.Window))
	c.int4If(kafka, r.Origin.Epoch)
	c.int4If(kafka, r.Origin.Partition)
	c.rawIf(kafka, pgtype.UUIDOID, r.Origin.Topic[:])
	c.text(r.Account)
	c.textIf(keyed, key.Scope)
	c.textIf(len(r.Keys) > 0, key.Key) // the event of a refused record names its key
	c.raw(pgtype.ByteaOID, r.PayloadSHA256[:])
	c.text(r.HashMode)
	if r.Sender != "" { // it has no canonical hash, and the type of a line cannot grow
		c.raw(pgtype.ByteaOID, []byte(r.Sender))
	} else {
		c.rawIf(r.HashMode != ledger.HashRaw, pgtype.ByteaOID, r.CanonicalSHA256[:])
	}
	c.optional(r.SourceService)
	c.textIf(!kafka, r.Origin.Client)
	c.textIf(!kafka, r.Origin.Attempt)
	switch {
	case r.Document == ledger.Document{}, r.IsTombstone(), r.IsHeldTombstone():
		c.optional(k.reason(i))
	case !keyed:
		c.text(k.reason(i) + documentText(ledger.Document{Number: r.Document.Number, File: r.Document.File, Name: r.Document.Name}))
	case ref.key == 0:
		c.text(documentText(r.Document))
	default:
		c.text(documentText(ledger.Document{Kind: r.Document.Kind}))
	}
	c.textIf(ref.key > 0, primary.Key)
	c.end()
}

// documentText is what dedup_document_1 reads. No key has a bar.
func documentText(d ledger.Document) string {
	return "|" + d.Kind + "|" + d.Envelope + "|" + d.Number + "|" + d.File + "|" + d.Observed + "|" + d.Name
}

// offsetOf returns a record's offset. API requests use their index instead, to order
// duplicates with equal timestamps.
func (k *chunk) offsetOf(i int) int64 {
	if k.calls {
		return int64(i + 1)
	}
	return k.Registrations[i].Origin.Offset
}

// entries marks a scope "both" if all of its records allow either ingress. If a mixed
// scope is refused, those records are retried alone.
func (k *chunk) entries() (all *array, some bool) {
	both := make([]bool, len(k.scopes))
	for i := range both {
		both[i] = true
	}
	for i := range k.Registrations {
		if k.keyed(i) && !k.Registrations[i].Both {
			both[k.scope[i]-1] = false
		}
	}
	all = texts(len(both))
	for i, b := range both {
		if !b && !ledger.IsShared(k.scopes[i]) {
			all.null()
			continue
		}
		all.text("both")
		some = true
	}
	return all, some
}

// addTakeovers adds the API attempt that each record names, or null if none does.
func (k *chunk) addTakeovers(p *params) {
	attempts := texts(len(k.Registrations))
	for i := range k.Registrations {
		attempts.optional(k.Registrations[i].Attempt)
	}
	p.sparse(pgtype.TextArrayOID, attempts, k.takesOver() && !k.calls)
}

// addTimes adds the timestamp of each record.
func (k *chunk) addTimes(p *params) {
	all := times(len(k.Registrations))
	for i := range k.Registrations {
		if t := storable(k.Registrations[i].RecordTime); t.IsZero() {
			all.int64(math.MinInt64) // -infinity
		} else {
			all.time(t)
		}
	}
	p.array(pgtype.TimestamptzArrayOID, all)
}

// storable returns a record's timestamp, or zero if it has none or JSON could not show it.
// A producer chooses it, so it must never make a statement fail.
func storable(t time.Time) time.Time {
	const year10000 = 253402300800
	if s := t.Unix(); s < 0 || s >= year10000 {
		return time.Time{}
	}
	return t
}

// seconds clamps a window, so that an oversized one is rejected instead of overflowing.
func seconds(window time.Duration) int32 {
	return int32(min(window/time.Second, math.MaxInt32)) //nolint:gosec // bounded here
}
