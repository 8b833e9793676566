package processor

import (
	"context"
	"errors"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// register registers the batch in chunks, in poll order. After an error nothing may be produced;
// redelivery gives the same verdicts.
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
	for from := 0; from < len(b.items); {
		if err := ctx.Err(); err != nil {
			return err
		}
		to := from + chunkSize(cl.cfg.ChunkRecords, b.regs[from:])
		to = from + cl.narrow.paces.chunk(b.items[from:to])
		to = from + beforeTakeover(b.regs[from:to])
		if err := cl.registerChunk(ctx, b, from, to); err != nil {
			return err
		}
		from = to
	}
	return nil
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

// registerChunk registers a chunk. If PostgreSQL rejects its data, it bisects the
// chunk and registers the offending record as INVALID. A rejected statement has
// written nothing.
func (cl *classifier) registerChunk(ctx context.Context, b *batch, from, to int) error {
	items := b.items[from:to]
	c, parts := b.chunk(from, to)
	began := time.Now()
	cl.at("chunk laid out")
	a, err := cl.sendUnlessLocked(ctx, b, c)
	switch {
	case err == nil:
		cl.narrow.paces.registered(parts[0].topicPartition, len(items), cl.locked.took)
	case errors.Is(err, ledger.ErrTimedOut):
		return cl.timedOut(c, items, cl.locked.took)
	case !errors.Is(err, ledger.ErrRejected):
		return err
	case len(items) > 1:
		cl.at("chunk halved")
		half := from + len(items)/2
		if err := cl.registerChunk(ctx, b, from, half); err != nil {
			return err
		}
		return cl.registerChunk(ctx, b, half, to)
	case len(items[0].reg.Keys) > 0 || items[0].reg.SourceService != "":
		cl.log.Warn("PostgreSQL rejected a record; sending it to dead-letter", "place", addressOf(&items[0]), "error", err)
		cl.at("record rejected")
		reg := items[0].reg
		reg.Keys, reg.Reason, reg.SourceService = nil, topics.CodeLedgerRejected, ""
		return cl.registerChunk(ctx, b, from, to)
	default:
		return err
	}
	cl.at("chunk answered")
	if b.clock.Local.IsZero() {
		b.clock = ledger.Clock{Postgres: a.Now, Local: began}
	}
	for i, p := range parts {
		p.Loaded(a.Seqs[i], c.Advances[i].NewD, c.Advances[i].Committed)
	}
	copy(b.results[from:to], a.Results) // a ledger may ignore c.Into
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
