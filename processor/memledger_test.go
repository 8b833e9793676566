package processor

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// memLedger is the smallest ledger with the contract's positions, for tests of
// the loop on kfake. What PostgreSQL does is tested in ledger/cold and
// integration.
type memLedger struct {
	mu          sync.Mutex
	rows        map[[2]string]ledger.Entry // aliases too
	positions   map[ledger.Partition]*memPosition
	counts      map[ledger.Verdict]int
	closed      map[ledger.Origin]bool
	entries     []ledger.CacheEntry
	lookedUp    []string // the keys that the cache was asked for
	recoveryCtx int
	gaps        []ledger.Gap
	fail        func(*ledger.Chunk) error // before a registration, or nil
	claiming    func()                    // before a claim, or nil
	restored    int                       // how often a copy was put back
}

type memPosition struct {
	ledger.PositionRow
	topic string
	token ledger.FencingToken
	known string // the server on which somebody vouched for it
}

func newMemLedger() *memLedger {
	return &memLedger{
		rows: map[[2]string]ledger.Entry{}, positions: map[ledger.Partition]*memPosition{},
		counts: map[ledger.Verdict]int{}, closed: map[ledger.Origin]bool{},
	}
}

func (m *memLedger) check(a *ledger.Advance) bool {
	p := m.positions[a.Partition]
	return p != nil && p.token == a.Token && p.Seq >= a.Seq && !p.Decided.Less(a.Decided)
}

func (m *memLedger) Register(_ context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		if err := m.fail(c); err != nil {
			return nil, err
		}
	}
	oldD := map[ledger.Partition]ledger.Position{}
	for i := range c.Advances {
		if !m.check(&c.Advances[i]) {
			return nil, ledger.ErrFenced
		}
		oldD[c.Advances[i].Partition] = m.positions[c.Advances[i].Partition].Decided
	}
	out := &ledger.Answer{Now: time.Now().UTC(), Results: make([]ledger.Result, len(c.Registrations))}
	for i := range c.Registrations {
		r := &c.Registrations[i]
		out.Results[i] = m.register(r, out.Now)
		v, _ := ledger.Decide(r, &out.Results[i])
		if !r.Origin.At().Less(oldD[ledger.Partition{Topic: r.Origin.Topic, Partition: r.Origin.Partition}]) {
			m.counts[v]++
		}
	}
	for _, a := range c.Advances {
		p := m.positions[a.Partition]
		p.Seq++
		p.Decided = p.Decided.Max(a.NewD)
		if p.Committed.Less(a.Committed) {
			p.Committed = a.Committed
			p.Outputs = cloneOutputs(a.Outputs)
		}
		out.Seqs = append(out.Seqs, p.Seq)
	}
	return out, nil
}

func (m *memLedger) register(r *ledger.Registration, now time.Time) ledger.Result {
	if len(r.Keys) == 0 {
		return ledger.Result{}
	}
	if m.closed[r.Origin] {
		return ledger.Result{Refused: topics.CodeOutputRejected}
	}
	k := r.Keys[0]
	for _, by := range r.Keys {
		e, ok := m.rows[[2]string{by.Scope, by.Key}]
		if !ok || !now.Before(e.ExpiresAt) {
			continue
		}
		if e.Origin != r.Origin {
			id := [2]string{e.Scope, e.Key}
			e = m.rows[id]
			e.RetryCount++
			m.rows[id] = e
		}
		res := ledger.Result{Entry: e, DuplicateNumber: e.RetryCount}
		if by.Key != k.Key || by.Key != e.Key {
			res.Matched = by.Key
		}
		return res
	}
	e := ledger.Entry{
		Scope: k.Scope, Key: k.Key, Origin: r.Origin, PayloadSHA256: r.PayloadSHA256, HashMode: r.HashMode,
		FirstSeenAt: now, ExpiresAt: now.Add(k.Window),
	}
	for _, k := range r.Keys {
		m.rows[[2]string{k.Scope, k.Key}] = e
	}
	return ledger.Result{Entry: e, Inserted: true}
}

func (m *memLedger) Reject(_ context.Context, _ ledger.FencingToken, r *ledger.Registration, _ string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.rows, func(_ [2]string, e ledger.Entry) bool {
		if e.Origin != r.Origin {
			return false
		}
		if !m.closed[r.Origin] {
			m.closed[r.Origin] = true
			m.counts[ledger.New]--
			m.counts[ledger.Invalid]++
		}
		return true
	})
	return nil
}

func (m *memLedger) Fence(_ context.Context, k ledger.PositionKey, c ledger.FencingToken) (ledger.PositionRow, bool, error) {
	if m.claiming != nil {
		m.claiming()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.positions[k.Partition]
	if p == nil {
		return ledger.PositionRow{}, false, nil
	}
	if p.Group != k.Group {
		return ledger.PositionRow{}, false, &ledger.OtherGroupError{Partition: k.Partition, Owner: p.Group}
	}
	p.token = c
	row := p.PositionRow
	row.Outputs = cloneOutputs(row.Outputs)
	return row, true, nil
}

func (m *memLedger) OpenPosition(_ context.Context, k ledger.PositionKey, c ledger.FencingToken, start ledger.Position, out ledger.Outputs) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.positions[k.Partition] != nil {
		return false, nil
	}
	m.positions[k.Partition] = &memPosition{
		Group: k.Group, Decided: start, Committed: start, Outputs: cloneOutputs(out), topic: k.Topic, token: c,
	}
	return true, nil
}

func (m *memLedger) Flush(_ context.Context, as []ledger.Advance) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var err error
	for i := range as {
		if !m.check(&as[i]) {
			err = ledger.ErrFenced
			continue
		}
		p := m.positions[as[i].Partition]
		if !as[i].Committed.Less(p.Committed) {
			p.Committed = as[i].Committed
			p.Outputs = cloneOutputs(as[i].Outputs)
			p.Decided = p.Decided.Max(p.Committed)
		}
	}
	return err
}

func (m *memLedger) Recover(_ context.Context, l *ledger.RecoveryBatch) (int64, ledger.Position, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.positions[l.Partition]
	if p == nil || p.token != l.Token {
		return 0, ledger.Position{}, ledger.ErrFenced
	}
	m.recoveryCtx++
	for _, x := range l.Recovered {
		if !x.Origin.At().Less(p.Decided) {
			m.counts[x.Verdict]++
		}
		if x.Verdict == ledger.New {
			for _, key := range append([]string{x.Key.Key}, x.Aliases...) {
				m.rows[[2]string{x.Key.Scope, key}] = ledger.Entry{
					Scope: x.Key.Scope, Key: x.Key.Key, Origin: x.Origin, PayloadSHA256: x.PayloadSHA256, HashMode: ledger.HashRaw,
					FirstSeenAt: x.FirstSeenAt, ExpiresAt: x.ExpiresAt,
				}
			}
		}
	}
	p.Decided = p.Decided.Max(l.To)
	p.Committed = l.To
	p.Seq = max(p.Seq, l.Seq) + 1
	p.Outputs = cloneOutputs(l.Outputs)
	return p.Seq, p.Decided, nil
}

func (m *memLedger) RecordGap(_ context.Context, a *ledger.Advance, g *ledger.Gap) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.positions[g.Partition]
	if p == nil || !m.check(a) {
		return false, ledger.ErrFenced
	}
	if slices.Contains(m.gaps, *g) {
		return false, nil
	}
	m.gaps = append(m.gaps, *g)
	if g.Kind == ledger.GapLogStart {
		p.Committed = p.Committed.Max(g.To)
		p.Decided = p.Decided.Max(g.To)
	}
	return true, nil
}

func (m *memLedger) Former(context.Context, ledger.PositionKey) ([]ledger.PartitionState, error) {
	return nil, nil
}

func (m *memLedger) Block(context.Context, ledger.Partition, ledger.FencingToken, string, string) (bool, error) {
	return true, nil
}

// Server is the number of times that a copy was put back.
func (m *memLedger) Server(context.Context) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strconv.Itoa(m.restored), nil
}

func (m *memLedger) MarkInSync(_ context.Context, as []ledger.Advance) (server string, refused []ledger.Partition, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	server = strconv.Itoa(m.restored)
	for i := range as {
		if !m.check(&as[i]) {
			refused = append(refused, as[i].Partition)
			continue
		}
		m.positions[as[i].Partition].known = server
	}
	return server, refused, nil
}

func (m *memLedger) MarkStale(_ context.Context, of ledger.Partition, token ledger.FencingToken) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.positions[of]
	if p == nil || p.token != token {
		return false, nil
	}
	p.known = ""
	return true, nil
}

func (m *memLedger) Confirm(entries []ledger.CacheEntry, _ ledger.Clock) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.entries = append(m.entries, entries...)
}

// copyState is a backup; restore puts it back, as a failover that lost commits.
func (m *memLedger) copyState() func() {
	m.mu.Lock()
	defer m.mu.Unlock()
	rows := map[[2]string]ledger.Entry{}
	maps.Copy(rows, m.rows)
	positions := map[ledger.Partition]*memPosition{}
	for k, v := range m.positions {
		c := *v
		c.Outputs = cloneOutputs(v.Outputs)
		positions[k] = &c
	}
	counts := map[ledger.Verdict]int{}
	maps.Copy(counts, m.counts)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.rows, m.positions, m.counts = rows, positions, counts
		m.restored++
	}
}

func (m *memLedger) count(v ledger.Verdict) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts[v]
}

func (m *memLedger) PositionsInSync(context.Context) (string, map[ledger.Partition]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	server := strconv.Itoa(m.restored)
	inSync := map[ledger.Partition]bool{}
	for id, p := range m.positions {
		inSync[id] = p.known == server
	}
	return server, inSync, nil
}

// The tests on PostgreSQL cover what follows. Here no topic is removed, no scope is locked, and the
// cache is empty.

func (m *memLedger) PartitionStates(context.Context) (states []ledger.PartitionState, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, p := range m.positions {
		row := p.PositionRow
		row.Outputs = cloneOutputs(row.Outputs)
		states = append(states, ledger.PartitionState{PositionRow: row, Partition: id, Topic: p.topic, Token: p.token})
	}
	return states, nil
}

func (*memLedger) MarkRemoved(context.Context, *ledger.PartitionState, bool) error { return nil }

func (*memLedger) BlockRemoved(context.Context, *ledger.PartitionState, string, string) error {
	return nil
}

func (*memLedger) LockedScopes(context.Context, []string) (map[string]string, error) {
	return map[string]string{}, nil
}

func (m *memLedger) Lookup(_ context.Context, keys []ledger.Key, _ bool) ([]ledger.CachedOrigin, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, key := range keys {
		m.lookedUp = append(m.lookedUp, key.Key)
	}
	return nil, nil
}

// takeLookups returns the keys that the cache was asked for since the last call.
func (m *memLedger) takeLookups() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	keys := m.lookedUp
	m.lookedUp = nil
	slices.Sort(keys)
	return slices.Compact(keys)
}
