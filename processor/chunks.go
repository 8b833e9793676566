package processor

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"dedupledger/ledger"
)

// chunk is the items from..to of a batch, which one statement registers.
type chunk struct {
	from, to int
	after    []int // the earlier chunks that it must follow
}

// cutChunks divides a batch in poll order. With parallel, a chunk follows only those that share a
// partition or a ledger scope with it, so the verdicts are the same as if it followed all.
func cutChunks(b *batch, configured int, parallel bool) (chunks []chunk) {
	for from := 0; from < len(b.items); {
		to := from + chunkSize(configured, b.regs[from:])
		if parallel {
			to = endOfPartition(b.items, from, to)
		}
		to = from + beforeTakeover(b.regs[from:to])
		chunks = append(chunks, chunk{from: from, to: to})
		from = to
	}
	if parallel && len(chunks) > 1 {
		orderChunks(b, chunks)
	}
	return chunks
}

// endOfPartition shortens a chunk that ends within a partition's records, by at most three
// quarters. Otherwise each chunk would share a partition with the next.
func endOfPartition(items []item, from, to int) int {
	for end := to; end > from+(to-from)/4 && end < len(items); end-- {
		if items[end].part != items[end-1].part {
			return end
		}
	}
	return to
}

func orderChunks(b *batch, chunks []chunk) {
	byPart, byScope := map[*part]int{}, map[string]int{} // the last chunk that has it
	for n := range chunks {
		c := &chunks[n]
		follow := func(last int, found bool) {
			if found && last != n && !slices.Contains(c.after, last) {
				c.after = append(c.after, last)
			}
		}
		for _, run := range runs(b.items[c.from:c.to]) {
			last, found := byPart[run[0].part]
			follow(last, found)
			byPart[run[0].part] = n
			scope := ""
			for i := range run {
				if keys := run[i].reg.Keys; len(keys) > 0 && keys[0].Scope != scope {
					scope = keys[0].Scope
					last, found := byScope[scope]
					follow(last, found)
					byScope[scope] = n
				}
			}
		}
	}
}

// registration is the progress of a batch's chunks. session.registering guards it.
type registration struct {
	chunks        []chunk
	started, done []bool
	ended         *sync.Cond // signals the end of a chunk
	err           error      // of the first chunk that failed
}

// next waits for a chunk that may start. It returns -1 if none is left or one has failed.
func (r *registration) next() int {
	for r.err == nil && slices.Contains(r.started, false) {
		for n, c := range r.chunks {
			if !r.started[n] && !slices.ContainsFunc(c.after, func(earlier int) bool { return !r.done[earlier] }) {
				r.started[n] = true
				return n
			}
		}
		r.ended.Wait()
	}
	return -1
}

// run counts a chunk as registered only if register returns nil.
func (r *registration) run(n int, register func(chunk) error) {
	err := context.Canceled
	defer func() {
		r.done[n], r.err = true, cmp.Or(r.err, err)
		r.ended.Broadcast()
	}()
	err = register(r.chunks[n])
}

// registerChunks registers up to Config.Parallel chunks at once. After an error it starts no
// more, and waits for those that have started.
func (s *session) registerChunks(ctx context.Context, b *batch, chunks []chunk) error {
	r := &registration{chunks: chunks, started: make([]bool, len(chunks)), done: make([]bool, len(chunks)), ended: sync.NewCond(&s.registering)}
	register := func(c chunk) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return s.registerChunk(ctx, b, c.from, c.to)
	}
	work := func() {
		s.registering.Lock()
		defer s.registering.Unlock()
		for n := r.next(); n >= 0; n = r.next() {
			r.run(n, register)
		}
	}
	var others sync.WaitGroup
	for range min(s.cfg.Parallel, len(chunks)) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
	return r.err
}

// send lets other chunks proceed while the ledger answers.
func (s *session) send(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	s.registering.Unlock()
	defer s.registering.Lock()
	return s.cfg.Ledger.Registrar.Register(ctx, c)
}
