package processor

import (
	"context"
	"errors"
	"time"

	"dedupledger/ledger"
)

// reasonLedgerRejected is the reason code of a record that PostgreSQL cannot
// store.
const reasonLedgerRejected = "ledger.rejected"

// register registers the batch chunk by chunk in poll order.
// After an error nothing may be produced; redelivery gives the same verdicts.
func (s *session) register(ctx context.Context, b *batch) error {
	if err := s.usePreviousKeys(ctx, b); err != nil {
		return err
	}
	size := min(s.cfg.ChunkRecords, ledger.MaxKafkaChunk)
	for from := 0; from < len(b.items); {
		if err := ctx.Err(); err != nil {
			return err
		}
		to := min(from+size, len(b.items))
		to = from + beforeTakeover(b.regs[from:to])
		if err := s.registerChunk(ctx, b, from, to); err != nil {
			return err
		}
		from = to
	}
	return nil
}

// registerChunk registers a chunk. If PostgreSQL rejects its data, it bisects the
// chunk and registers the offending record as INVALID. A rejected statement has
// written nothing.
func (s *session) registerChunk(ctx context.Context, b *batch, from, to int) error {
	items := b.items[from:to]
	c, parts := b.chunk(from, to)
	began := time.Now()
	s.at("chunk laid out")
	a, err := s.sendUnlessLocked(ctx, b, c)
	switch {
	case err == nil:
	case !errors.Is(err, ledger.ErrRejected):
		return err
	case len(items) > 1:
		s.at("chunk halved")
		half := from + len(items)/2
		if err := s.registerChunk(ctx, b, from, half); err != nil {
			return err
		}
		return s.registerChunk(ctx, b, half, to)
	case len(items[0].reg.Keys) > 0 || items[0].reg.SourceService != "":
		s.log.Warn("PostgreSQL rejected a record; sending it to dead-letter", "place", s.addressOf(&items[0]), "error", err)
		s.at("record rejected")
		reg := items[0].reg
		reg.Keys, reg.Reason, reg.SourceService = nil, reasonLedgerRejected, ""
		return s.registerChunk(ctx, b, from, to)
	default:
		return err
	}
	s.at("chunk answered")
	if b.clock.Local.IsZero() {
		b.clock = ledger.Clock{Postgres: a.Now, Local: began}
	}
	for i, p := range parts {
		p.took(c.Advances[i], a.Seqs[i])
	}
	copy(b.results[from:to], a.Results)
	for i := range items {
		if it := &items[i]; it.res.Orphan { // count now: a redelivery will not report it again
			s.m.orphan(it.part.topic)
		}
	}
	return nil
}
