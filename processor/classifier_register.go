package processor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// register registers each strand of the batch in chunks, in poll order. After an error nothing may be
// produced; redelivery gives the same verdicts.
func (cl *classifier) register(ctx context.Context, b *batch) error {
	if err := cl.chooseKeys(ctx, b); err != nil {
		return err
	}
	if err := cl.streams.completeChanges(ctx, b); err != nil {
		return err
	}
	if err := cl.awaitForgottenSchemas(ctx, b); err != nil {
		return err
	}

	left := strands(b.items, cl.cfg.Statements, shortestStrand(cl.cfg.ChunkRecords))
	for {
		left = slices.DeleteFunc(left, span.empty)
		if len(left) == 0 {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		chunks := make([]span, len(left))
		for i := range left {
			chunks[i] = cl.firstChunk(b, left[i])
			left[i].from = chunks[i].to
		}
		if err := cl.registerChunks(ctx, b, chunks...); err != nil {
			return err
		}
	}
}

// firstChunk returns the part of a strand that its next statement takes.
func (cl *classifier) firstChunk(b *batch, strand span) span {
	from := strand.from
	to := from + chunkSize(cl.cfg.ChunkRecords, b.regs[from:strand.to])
	to = from + cl.narrow.paces.chunk(b.items[from:to])
	to = from + beforeTakeover(b.regs[from:to])
	return span{from, to}
}

// findKeys gives earlier records of a partition the keys that their own batch did.
func (cl *classifier) findKeys(ctx context.Context, p *part, b *batch) error {
	if e := cl.decodeRange(ctx, b, 0, len(b.items))[p]; e != nil {
		cl.awaitSchema(p, e)
		return errAwaitsSchema
	}
	if err := errors.Join(ctx.Err(), cl.place(ctx, b)); err != nil {
		return err
	}
	return cl.chooseKeys(ctx, b)
}

// chooseKeys decides between the current and the previous keys of decoded records.
func (cl *classifier) chooseKeys(ctx context.Context, b *batch) error {
	if cl.cfg.Ledger.Previous == nil {
		return cl.cfg.Decoder.ChooseKeys(ctx, nil, b.records)
	}
	return cl.cfg.Decoder.ChooseKeys(ctx, verifiedFinder{cl.losses, b}, b.records)
}

// statement is the registration of one chunk.
type statement struct {
	span
	chunk *ledger.Chunk
	parts []*part // parallel to the chunk's advances

	// Of its last call.
	began  time.Time
	took   time.Duration
	answer *ledger.Answer
	err    error
}

// registerChunks registers chunks of different strands at the same time. Only the calls of
// the ledger leave the session's goroutine.
func (cl *classifier) registerChunks(ctx context.Context, b *batch, chunks ...span) (failed error) {
	statements := make([]*statement, len(chunks))
	for i, at := range chunks {
		s := &statement{span: at}
		s.chunk, s.parts = b.chunk(at.from, at.to)
		s.chunk.LockWait = lockWaitAfter(cl.locked.took)
		statements[i] = s
		cl.at("chunk laid out")
	}
	if cl.pauseLocked(b) {
		return errScopeLocked
	}

	var others sync.WaitGroup
	for _, s := range statements[1:] {
		others.Go(func() { cl.send(ctx, s) })
	}
	cl.send(ctx, statements[0])
	others.Wait()

	for _, s := range statements {
		if s.err == nil {
			failed = cmp.Or(failed, cl.takeAnswer(b, s))
		}
	}
	for _, s := range statements {
		if s.err != nil && failed == nil {
			failed = cl.afterError(ctx, b, s)
		}
	}
	return failed
}

// send calls the ledger. It changes only s and the results of its items.
func (cl *classifier) send(ctx context.Context, s *statement) {
	cl.state.moved()
	s.began = time.Now()
	s.answer, s.err = cl.cfg.Ledger.Registrar.Register(ctx, s.chunk)
	s.took = time.Since(s.began)
}

// afterError completes a failed statement if it can. If PostgreSQL rejects its data, it bisects the
// chunk and registers the offending record as INVALID. A rejected statement has written nothing.
func (cl *classifier) afterError(ctx context.Context, b *batch, s *statement) error {
	items := b.items[s.from:s.to]
	err := cl.resendUnlessLocked(ctx, b, s)
	cl.locked.took = s.took
	switch {
	case err == nil:
		return cl.takeAnswer(b, s)
	case errors.Is(err, ledger.ErrTimedOut):
		return cl.timedOut(s.chunk, items, s.took)
	case !errors.Is(err, ledger.ErrRejected):
		return err
	case len(items) > 1:
		cl.at("chunk halved")
		half := s.from + len(items)/2
		if err := cl.registerChunks(ctx, b, span{s.from, half}); err != nil {
			return err
		}
		return cl.registerChunks(ctx, b, span{half, s.to})
	case len(items[0].reg.Keys) > 0 || items[0].reg.SourceService != "":
		cl.log.Warn("PostgreSQL rejected a record; sending it to dead-letter", "place", addressOf(&items[0]), "error", err)
		cl.at("record rejected")
		reg := items[0].reg
		reg.Keys, reg.Reason, reg.SourceService = nil, topics.CodeLedgerRejected, ""
		return cl.registerChunks(ctx, b, s.span)
	default:
		return err
	}
}

// takeAnswer gives a statement's results to its items and partitions.
func (cl *classifier) takeAnswer(b *batch, s *statement) error {
	items := b.items[s.from:s.to]
	a := s.answer
	cl.locked.took = s.took
	cl.narrow.paces.registered(s.parts[0].topicPartition, len(items), s.took)
	cl.at("chunk answered")
	if b.clock.Local.IsZero() {
		b.clock = ledger.Clock{Postgres: a.Now, Local: s.began}
	}
	for i, p := range s.parts {
		p.Loaded(a.Seqs[i], s.chunk.Advances[i].NewD, s.chunk.Advances[i].Committed)
	}
	copy(b.results[s.from:s.to], a.Results) // a ledger may ignore the chunk's Into
	for i := range items {
		items[i].judgedAt = a.Now
		if it := &items[i]; it.res.Orphan { // count now: a redelivery will not report it again
			cl.m.orphan(it.part.topic)
		}
	}
	return cl.losses.checkAnswerServer(a)
}

// beforeTakeover returns how many registrations fit in one statement. It cuts
// before a takeover that follows another record with the same key, because a
// statement closes taken-over rows before judging any record:
//
//	an API client registers key k
//	a duplicate of k and the client's own record arrive in one batch
//	in one statement the duplicate would be NEW and the client's record SEEN
func beforeTakeover(regs []ledger.Registration) int {
	takes := false
	for i := range regs {
		takes = takes || regs[i].Attempt != ""
	}
	if !takes {
		return len(regs)
	}
	met := make(map[[2]string]bool, len(regs))
	for i := range regs {
		r := &regs[i]
		for _, key := range r.Keys {
			if r.Attempt != "" && met[[2]string{key.Scope, key.Key}] {
				return i
			}
		}
		for _, key := range r.Keys {
			met[[2]string{key.Scope, key.Key}] = true
		}
	}
	return len(regs)
}
