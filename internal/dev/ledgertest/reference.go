package ledgertest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dedupledger/internal/feature/memledger"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Reference is the ledger of ARCHITECTURE §4 and §5 in memory, for tests only. Package memledger
// has its rules; it adds expiry, positions, redeliveries and counts. It is safe for concurrent use.
type Reference struct {
	clock func() time.Time

	mu        sync.Mutex
	ingress   map[string]ledger.Ingress // by ledger scope
	memory    *memledger.Ledger
	rows      map[*memledger.Row]*ledger.Entry  // live or expired
	made      map[ledger.Origin]*ledger.Entry   // by who made the row, while it is not closed
	positions map[ledger.Partition]*refPosition //
	counted   map[ledger.Origin]*refCounted     // makers of rows, and repeats that have a sighting
	drifts    map[refCopy]string                // Result.Drift, which a redelivery keeps
	accounts  Counts
}

// refCounted is what a record was counted as, and with which row.
type refCounted struct {
	verdict ledger.Verdict
	row     *ledger.Entry
	matched string // as in Result
}

// refCopy is a record that has met a row.
type refCopy struct {
	row    *ledger.Entry
	origin ledger.Origin
}

// keepPerRow is how many duplicates of a row have a sighting; later ones are only
// counted (migrations/README.md).
const keepPerRow = 100

type refPosition struct {
	ledger.PositionRow
	claim ledger.FencingToken
}

// NewReference creates one. clock stands for PostgreSQL's.
func NewReference(clock func() time.Time) *Reference {
	r := &Reference{
		clock:     clock,
		ingress:   map[string]ledger.Ingress{},
		memory:    memledger.New(),
		rows:      map[*memledger.Row]*ledger.Entry{},
		made:      map[ledger.Origin]*ledger.Entry{},
		positions: map[ledger.Partition]*refPosition{},
		counted:   map[ledger.Origin]*refCounted{},
		drifts:    map[refCopy]string{},
		accounts:  Counts{},
	}
	r.memory.Expired = func(row *memledger.Row) bool {
		e := r.rows[row] // nil while the row is inserted
		return e != nil && e.WindowEnd.IsZero() && !r.memory.Now.Before(e.ExpiresAt)
	}
	return r
}

// Register takes a chunk, whole or not at all.
func (r *Reference) Register(_ context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before, err := r.advance(c.Advances)
	if err != nil {
		return nil, err
	}
	a := &ledger.Answer{Now: r.clock(), Results: make([]ledger.Result, len(c.Registrations))}
	r.memory.Now = a.Now
	for _, adv := range c.Advances {
		a.Seqs = append(a.Seqs, r.positions[adv.Partition].Seq)
	}
	repeats := map[*ledger.Entry][]numbered{}
	for i := range c.Registrations {
		reg := &c.Registrations[i]
		old, known := before[ledger.Partition{Topic: reg.Origin.Topic, Partition: reg.Origin.Partition}]
		fresh := !known || !reg.Origin.At().Less(old)
		res := &a.Results[i]
		v, row := r.register(c.Ingress, reg, a.Now, fresh, res)
		if fresh {
			r.count(reg.TenantFlow, v, 1)
		}
		if res.DuplicateNumber > 0 {
			repeats[row] = append(repeats[row], numbered{reg.Origin, v, res})
		}
	}
	for row, all := range repeats {
		number(row, all)
	}
	return a, nil
}

// numbered is a record that a chunk counted as a duplicate of a row.
type numbered struct {
	origin  ledger.Origin
	verdict ledger.Verdict
	result  *ledger.Result
}

// number assigns a chunk's duplicates their ordinals in origin order, continuing the row's count.
func number(row *ledger.Entry, all []numbered) {
	slices.SortFunc(all, func(a, b numbered) int {
		return cmp.Or(bytes.Compare(a.origin.Topic[:], b.origin.Topic[:]), cmp.Compare(a.origin.Partition, b.origin.Partition),
			cmp.Compare(a.origin.Epoch, b.origin.Epoch), cmp.Compare(a.origin.Offset, b.origin.Offset))
	})
	of := map[ledger.Verdict]int64{ledger.Drift: row.DriftCount, ledger.Seen: row.RetryCount - row.DriftCount}
	for _, n := range all {
		of[n.verdict]--
	}
	for _, n := range all {
		of[n.verdict]++
		n.result.DuplicateNumber = of[ledger.Drift] + of[ledger.Seen]
		n.result.Copy = of[n.verdict]
	}
}

// advance checks all positions before it moves any, and answers the old Ds.
func (r *Reference) advance(advances []ledger.Advance) (map[ledger.Partition]ledger.Position, error) {
	before := map[ledger.Partition]ledger.Position{}
	for _, adv := range advances {
		p := r.positions[adv.Partition]
		if p == nil || p.claim != adv.Token || p.Seq < adv.Seq || p.Decided.Less(adv.Decided) {
			return nil, fmt.Errorf("advance %s: %w", adv.Partition, ledger.ErrFenced)
		}
		before[adv.Partition] = p.Decided
	}
	for _, adv := range advances {
		p := r.positions[adv.Partition]
		p.Seq++
		p.Decided = p.Decided.Max(adv.NewD)
		if p.Committed.Less(adv.Committed) {
			p.Committed = adv.Committed
			p.Outputs = adv.Outputs
		}
	}
	return before, nil
}

// register is one record: its row, found or made, and its verdict.
func (r *Reference) register(gate ledger.Ingress, reg *ledger.Registration, now time.Time, fresh bool, out *ledger.Result) (ledger.Verdict, *ledger.Entry) {
	switch {
	case reg.IsTombstone():
		return ledger.New, nil
	case reg.IsHeldTombstone():
		return ledger.Seen, nil
	case len(reg.Keys) == 0:
		return ledger.Invalid, nil
	}
	k := reg.Keys[0]
	if g, known := r.ingress[k.Scope]; known && g != gate {
		out.Refused = ledger.CodeFedByAPI
		return ledger.Invalid, nil
	}
	r.ingress[k.Scope] = gate

	var row *ledger.Entry
	if own := r.made[reg.Origin]; own != nil && !fresh {
		row = own // also when its window has ended: copies may have been SEEN of it
	} else if was := r.counted[reg.Origin]; !fresh && was != nil && was.verdict != ledger.New && now.Before(was.row.ExpiresAt) {
		row = was.row // although another has its primary key by now
		out.Matched = was.matched
	} else {
		row = r.meet(*reg, out)
	}
	if drift, known := r.drifts[refCopy{row, reg.Origin}]; known {
		out.Drift = drift
	}
	r.drifts[refCopy{row, reg.Origin}] = out.Drift

	out.Entry = *row
	v, _ := ledger.JudgeResult(reg, out)
	if fresh {
		out.DuplicateNumber = r.first(reg, row, v)
	} else {
		out.DuplicateNumber = r.correct(reg, row, v)
	}
	if s := r.counted[reg.Origin]; s != nil {
		s.matched = out.Matched
	}
	out.Entry = *row // with this record counted
	return v, row
}

// meet returns the row that a record finds or makes.
func (r *Reference) meet(reg ledger.Registration, out *ledger.Result) *ledger.Entry {
	reg.Keys = slices.Clone(reg.Keys) // Register may change them
	met := r.memory.Register(&reg, out)
	if !out.Inserted {
		return r.rows[met.Row]
	}

	k := reg.Keys[0]
	now := r.memory.Now
	row := &ledger.Entry{
		Scope: k.Scope, Key: k.Key, Origin: reg.Origin,
		PayloadSHA256: reg.PayloadSHA256, CanonicalSHA256: reg.CanonicalSHA256, HashMode: reg.HashMode,
		FirstSeenAt: now, ExpiresAt: now.Add(k.Window),
	}
	if reg.RecordClock {
		row.WindowEnd = rules.WindowOf(&reg, now).End
	}
	r.rows[met.Row] = row
	r.made[reg.Origin] = row
	return row
}

// first is a record's first registration; the answer is Result.Repeat.
func (r *Reference) first(reg *ledger.Registration, row *ledger.Entry, v ledger.Verdict) int64 {
	var n int64
	if v != ledger.New {
		n = repeat(row, v)
	}
	if n <= keepPerRow {
		r.counted[reg.Origin] = &refCounted{verdict: v, row: row}
	}
	return n
}

func repeat(row *ledger.Entry, v ledger.Verdict) int64 {
	row.RetryCount++
	if v == ledger.Drift {
		row.DriftCount++
	}
	return row.RetryCount
}

// correct moves the counts of a redelivered record that now matches a different row,
// because the original expired or was closed.
func (r *Reference) correct(reg *ledger.Registration, row *ledger.Entry, v ledger.Verdict) int64 {
	s := r.counted[reg.Origin]
	if s == nil || s.row == row {
		return 0
	}
	r.count(reg.TenantFlow, s.verdict, -1)
	r.count(reg.TenantFlow, v, 1)
	s.verdict, s.row = v, row
	if v == ledger.New {
		return 0
	}
	return repeat(row, v)
}

func (r *Reference) count(account string, v ledger.Verdict, n int64) {
	if r.accounts[account] == nil {
		r.accounts[account] = map[ledger.Verdict]int64{}
	}
	r.accounts[account][v] += n
}

// Fence stores the fencing token and returns the row, if it exists.
func (r *Reference) Fence(_ context.Context, key ledger.PositionKey, claim ledger.FencingToken) (ledger.PositionRow, bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.positions[key.Partition]
	if p == nil {
		return ledger.PositionRow{}, false, nil
	}
	if p.Group != key.Group {
		return ledger.PositionRow{}, false, &ledger.OtherGroupError{Partition: key.Partition, Owner: p.Group}
	}
	p.claim = claim
	return p.PositionRow, true, nil
}

// OpenPosition makes the row if there is none.
func (r *Reference) OpenPosition(_ context.Context, key ledger.PositionKey, claim ledger.FencingToken, start ledger.Position, out ledger.Outputs) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.positions[key.Partition] != nil {
		return false, nil
	}
	r.positions[key.Partition] = &refPosition{
		Group: key.Group, Decided: start, Committed: start, Outputs: out,
		claim: claim,
	}
	return true, nil
}

// Confirm does nothing: the reference has no cache.
func (r *Reference) Confirm([]ledger.CacheEntry, ledger.Clock) {}

// Counts is a copy.
func (r *Reference) Counts(context.Context) (Counts, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := Counts{}
	for account, counts := range r.accounts {
		out[account] = maps.Clone(counts)
	}
	return out, nil
}
