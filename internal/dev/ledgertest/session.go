package ledgertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"dedupledger/ledger"
)

const group = "dedup"

// record is one raw record from its poll to its commit.
type record struct {
	reg    ledger.Registration
	result ledger.Result // of its last registration
	row    *row          // likewise; nil: INVALID or refused
	// counted is the first verdict; redeliveries are not counted again.
	counted ledger.Verdict
	verdict ledger.Verdict // of its last registration
}

// partition is a raw partition's uncommitted log.
type partition struct {
	key   ledger.PositionKey
	made  traffic
	log   []record // log[0] is the first uncommitted record
	next  int      // log[:next] are polled
	claim ledger.FencingToken
	seq   int64
	d, w  ledger.Position
}

func newPartition(rng *rand.Rand, topic byte, number int32) *partition {
	at := ledger.Partition{Topic: ledger.TopicID{topic, 0xdd}, Partition: number}
	return &partition{
		key:  ledger.PositionKey{Partition: at, Topic: fmt.Sprintf("raw-ingest.t%d", topic), Group: group},
		made: traffic{rng: rng, at: at, next: ledger.Position{Epoch: 1}},
		w:    ledger.Position{Epoch: 1},
	}
}

// open starts a new session: it sets a new fencing token and rewinds to the committed offset.
func (p *partition) open(ctx context.Context, under Ledger) error {
	p.claim = ledger.NewFencingToken()
	row, found, err := under.Fence(ctx, p.key, p.claim)
	if err == nil && !found {
		if _, err = under.OpenPosition(ctx, p.key, p.claim, p.w, nil); err == nil {
			row, found, err = under.Fence(ctx, p.key, p.claim)
		}
	}
	if err != nil {
		return fmt.Errorf("open %s: %w", p.key.Partition, err)
	}
	if !found || row.Group != group || p.w.Less(row.Committed) || row.Decided.Less(p.d) || row.Seq < p.seq {
		return fmt.Errorf("open %s: row %+v, left seq %d D %s W %s", p.key.Partition, row, p.seq, p.d, p.w)
	}
	p.seq = row.Seq
	p.d = row.Decided
	p.next = 0
	return nil
}

// poll answers the indexes of up to n further records.
func (p *partition) poll(n int) (from, to int) {
	for len(p.log) < p.next+n {
		p.log = append(p.log, record{reg: p.made.record()})
	}
	from, p.next = p.next, p.next+n
	return from, p.next
}

// session works on some partitions, as the processor's does, with one chunk
// at a time.
type session struct {
	rng        *rand.Rand
	under      Ledger
	h          *history
	partitions []*partition
	// also, if set, replays each chunk on the reference.
	also  *follower
	clock ledger.Clock
	made  int // registrations
}

// recordRef is a record of a chunk: its partition and its index in the log there.
type recordRef struct {
	p *partition
	i int
}

// chunk polls about n records of some partitions, interleaved, in order within
// each.
func (s *session) chunk(n int, chosen []*partition) (ledger.Chunk, []recordRef) {
	c := ledger.Chunk{Ingress: ledger.IngressKafka}
	var refs []recordRef
	for _, p := range chosen {
		from, to := p.poll(max(1, n/len(chosen)))
		for i := from; i < to; i++ {
			refs = append(refs, recordRef{p, i})
		}
		c.Advances = append(c.Advances, ledger.Advance{
			Partition: p.key.Partition, Token: p.claim, Seq: p.seq, Decided: p.d, Committed: p.w,
			NewD: p.log[to-1].reg.Origin.Next(),
		})
	}
	s.interleave(refs)
	for _, at := range refs {
		c.Registrations = append(c.Registrations, at.p.log[at.i].reg)
	}
	return c, refs
}

// interleave mixes the partitions and keeps the order within each.
func (s *session) interleave(refs []recordRef) {
	order := make([]*partition, len(refs))
	at := map[*partition]int{}
	for i := range refs {
		order[i] = refs[i].p
		if first, known := at[order[i]]; !known || refs[i].i < first {
			at[order[i]] = refs[i].i
		}
	}
	s.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	for i, p := range order {
		refs[i] = recordRef{p, at[p]}
		at[p]++
	}
}

// step is one chunk and what becomes of it.
func (s *session) step(ctx context.Context) error {
	n := 1 + s.rng.IntN(ledger.MaxChunk)
	if s.rng.IntN(4) == 0 {
		n = 1 + s.rng.IntN(12)
	}
	s.rng.Shuffle(len(s.partitions), func(i, j int) {
		s.partitions[i], s.partitions[j] = s.partitions[j], s.partitions[i]
	})
	if err := s.register(ctx, n, s.partitions[:1+s.rng.IntN(len(s.partitions))]); err != nil {
		return err
	}
	return s.outcome(ctx)
}

// register sends one chunk and hands the answer to the history.
func (s *session) register(ctx context.Context, n int, chosen []*partition) error {
	c, refs := s.chunk(n, chosen)
	local := time.Now()
	a, err := s.under.Register(ctx, &c)
	if err != nil {
		return fmt.Errorf("register %d records: %w", len(refs), err)
	}
	if len(a.Results) != len(refs) || len(a.Seqs) != len(c.Advances) {
		return fmt.Errorf("%d results and %d seqs for %d records of %d partitions",
			len(a.Results), len(a.Seqs), len(refs), len(c.Advances))
	}
	s.clock = ledger.Clock{Postgres: a.Now, Local: local}
	s.made += len(refs)
	if s.also != nil {
		s.also.compare(ctx, s.h, &c, a, refs)
	}
	for i, at := range refs {
		r := &at.p.log[at.i]
		s.h.answer(r, a.Now, &a.Results[i], !r.reg.Origin.At().Less(at.p.d))
	}
	for i, adv := range c.Advances {
		s.advanced(adv, a.Seqs[i])
	}
	return nil
}

func (s *session) advanced(adv ledger.Advance, seq int64) {
	for _, p := range s.partitions {
		if p.key.Partition != adv.Partition {
			continue
		}
		if seq != p.seq+1 {
			s.h.wrong("seq %d after %d in %s", seq, p.seq, adv.Partition)
		}
		p.seq, p.d = seq, p.d.Max(adv.NewD)
	}
}

// outcome randomly commits, continues the batch, aborts, or changes the session.
func (s *session) outcome(ctx context.Context) error {
	switch n := s.rng.IntN(100); {
	case n < 70:
		s.commit()
	case n < 80: // a batch of several chunks
	case n < 92:
		for _, p := range s.partitions {
			p.next = 0
		}
	case n < 96:
		return s.takeOver(ctx, s.partitions[s.rng.IntN(len(s.partitions))])
	default:
		return s.ahead(ctx, s.partitions[s.rng.IntN(len(s.partitions))])
	}
	return nil
}

func (s *session) commit() {
	var registrations []ledger.Registration
	var results []ledger.Result
	for _, p := range s.partitions {
		for i := range p.log[:p.next] {
			s.h.commit(&p.log[i])
			registrations = append(registrations, p.log[i].reg)
			results = append(results, p.log[i].result)
			p.w = p.log[i].reg.Origin.Next()
		}
		p.log = append(p.log[:0], p.log[p.next:]...)
		p.next = 0
	}
	s.under.Confirm(ledger.CacheEntriesOf(registrations, results), s.clock)
}

// takeOver fences a session and checks that its next chunk is refused.
func (s *session) takeOver(ctx context.Context, p *partition) error {
	zombie := *p
	if err := s.open(ctx, p); err != nil {
		return err
	}
	return s.refused(ctx, p, ledger.Advance{Token: zombie.claim, Seq: zombie.seq, Decided: zombie.d})
}

// ahead simulates lost commits by sending a seq or decided offset past the row's, which
// must be refused.
func (s *session) ahead(ctx context.Context, p *partition) error {
	adv := ledger.Advance{Token: p.claim, Seq: p.seq, Decided: p.d}
	if s.rng.IntN(2) == 0 {
		adv.Seq++
	} else {
		adv.Decided.Offset++
	}
	return s.refused(ctx, p, adv)
}

func (s *session) open(ctx context.Context, p *partition) error {
	if err := p.open(ctx, s.under); err != nil {
		return err
	}
	if s.also != nil {
		return s.also.open(ctx, p)
	}
	return nil
}

func (s *session) refused(ctx context.Context, p *partition, adv ledger.Advance) error {
	before := p.next
	from, to := p.poll(1 + s.rng.IntN(5))
	adv.Partition = p.key.Partition
	adv.Committed = p.w
	adv.NewD = p.log[to-1].reg.Origin.Next()
	c := ledger.Chunk{Ingress: ledger.IngressKafka, Advances: []ledger.Advance{adv}}
	for i := from; i < to; i++ {
		c.Registrations = append(c.Registrations, p.log[i].reg)
	}
	p.next = before
	if _, err := s.under.Register(ctx, &c); !errors.Is(err, ledger.ErrFenced) {
		return fmt.Errorf("a chunk of %s with a lost claim, or ahead of the row, was answered %w", adv.Partition, errOr(err))
	}
	return nil
}

var errTaken = errors.New("with success")

func errOr(err error) error {
	if err == nil {
		return errTaken
	}
	return err
}
