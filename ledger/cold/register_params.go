package cold

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// params returns the arguments that dedup_register and dedup_call share, from p_gate to p_plain.
func (k *chunk) params(keep int) (*params, error) {
	const most = 16 // arguments of either statement
	p := &params{values: make([][]byte, 0, most), oids: make([]uint32, 0, most)}

	p.int2(int16(k.Ingress))
	p.int4(int32(keep)) //nolint:gosec // a small setting

	p.arrays(textArray(k.scopes))
	k.addEntries(p)
	p.arrays(k.windows(onLedgerClock))

	if err := k.addAdvances(p); err != nil {
		return nil, err
	}
	k.addTotals(p)

	k.addLines(p)
	k.addTakeovers(p)
	p.bool(k.plain())
	return p, nil
}

func textArray(all []string) *array {
	a := texts(len(all))
	for _, s := range all {
		a.text(s)
	}
	return a
}

// windowClock is what measures a scope's windows.
type windowClock int

const (
	onLedgerClock windowClock = iota
	onRecordClock
)

// windows returns the longest window of each scope on one clock, and 0 for the others. A scope
// is on the records' clock if any of its records is.
func (k *chunk) windows(wanted windowClock) *array {
	longest := make([]time.Duration, len(k.scopes))
	clocks := make([]windowClock, len(k.scopes))
	for i := range k.Registrations {
		if !k.keyed(i) {
			continue
		}
		scope := k.scope[i] - 1
		longest[scope] = max(longest[scope], k.Registrations[i].Keys[0].Window)
		if k.hasRecordClock(i) {
			clocks[scope] = onRecordClock
		}
	}

	all := int4s(len(longest))
	for scope, window := range longest {
		if clocks[scope] != wanted {
			window = 0
		}
		all.int32(seconds(window))
	}
	return all
}

// addRecordWindows adds the windows on the records' clock, or null if no record has that clock.
func (k *chunk) addRecordWindows(p *params) {
	for i := range k.Registrations {
		if k.hasRecordClock(i) {
			p.arrays(k.windows(onRecordClock))
			return
		}
	}
	p.add(pgtype.Int4ArrayOID, nil)
}

// plain reports whether no record is a document, is observed, or has an on_drift other than review.
func (k *chunk) plain() bool {
	for i := range k.Registrations {
		r := &k.Registrations[i]
		if r.Document.Kind != "" || k.observed(i) || r.OnDrift != ledger.DriftReview {
			return false
		}
	}
	return true
}

// addAdvances adds an array of dedup_advance.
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
		c.raw(pgtype.UUIDOID, a.Token[:])
		c.int8(a.Seq)
		for _, at := range [...]ledger.Position{a.Decided, a.NewD, a.Committed, first} {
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

// addTotals adds an array of dedup_total.
func (k *chunk) addTotals(p *params) {
	type total struct{ records, bytes int64 }
	totals := make(map[string]*total, len(k.scopes))
	var t *total
	for i := range k.Registrations {
		r := &k.Registrations[i]
		if i == 0 || r.TenantFlow != k.Registrations[i-1].TenantFlow {
			t = totals[r.TenantFlow]
		}
		if t == nil {
			t = &total{}
			totals[r.TenantFlow] = t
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

// addEntries marks a scope "both" if it is shared, or if all of its records allow either ingress. It
// adds null if no scope is marked. If a mixed scope is refused, those records are retried alone.
func (k *chunk) addEntries(p *params) {
	oneIngress := make([]bool, len(k.scopes))
	for i := range k.Registrations {
		if k.keyed(i) && !k.Registrations[i].Both {
			oneIngress[k.scope[i]-1] = true
		}
	}

	entries := texts(len(k.scopes))
	marked := false
	for i, scope := range k.scopes {
		if oneIngress[i] && !ledger.IsShared(scope) {
			entries.null()
			continue
		}
		entries.text("both")
		marked = true
	}
	p.sparse(pgtype.TextArrayOID, entries, marked)
}

// addTakeovers adds the API attempt that each record names, or null if none does.
func (k *chunk) addTakeovers(p *params) {
	attempts := texts(len(k.Registrations))
	for i := range k.Registrations {
		attempts.optional(k.Registrations[i].Attempt)
	}
	p.sparse(pgtype.TextArrayOID, attempts, k.takesOver() && !k.calls)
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
