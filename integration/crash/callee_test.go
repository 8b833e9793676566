package crash

import (
	"context"
	"fmt"
	"runtime"
	"sync"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// callee is PostgreSQL as a process sees it: the real ledger, behind points at which a call fails,
// hangs, or loses its answer.
type callee struct {
	*cold.Ledger
	p *process
}

// cache is the same for Redis.
type cache struct {
	*hot.Hot
	p *process
}

// registrar puts the tiers together as the program does.
type registrar struct {
	*ledger.Tiers
	cold *callee
}

func (r registrar) Reject(ctx context.Context, c ledger.FencingToken, reg *ledger.Registration, reason string) error {
	return r.cold.Reject(ctx, c, reg, reason)
}

func unavailable(what string) error { return fmt.Errorf("crash: %s: %w", what, ledger.ErrUnavailable) }

// call makes one, and what is to happen before and behind it.
func (p *process) call(ctx context.Context, name string, do func(context.Context) error) error {
	return p.callWith(ctx, name, p.following(), do)
}

// callWith also applies the fault that follows from the last step.
func (p *process) callWith(ctx context.Context, name string, follows kind, do func(context.Context) error) error {
	p.alive()
	asked := p.lane.traps.pass(before + name)
	switch {
	case asked == die:
		p.kill()
		runtime.Goexit()
	case asked == fail || follows == fail:
		return unavailable(name)
	case asked == hang:
		p.stand(name)
		p.alive()
	case asked == cancel:
		ended, stop := context.WithTimeout(ctx, p.lane.duration(moment/20))
		defer stop()
		ctx = ended
	}
	err := do(ctx)
	p.alive()
	answered := p.lane.traps.pass(name + behind)
	switch {
	case answered == die:
		p.kill()
		runtime.Goexit()
	case answered == lose || follows == lose:
		return unavailable(name + ", answer lost")
	case answered == hang:
		p.stand(name)
		p.alive()
	case answered == cancel:
		p.stop()
	}
	return err
}

// Register is the one that decides.
func (c *callee) Register(ctx context.Context, chunk *ledger.Chunk) (a *ledger.Answer, err error) {
	err = c.p.call(ctx, "Register", func(ctx context.Context) (err error) {
		a, err = c.Ledger.Register(ctx, chunk)
		return err
	})
	if err != nil {
		return nil, err
	}
	return a, nil
}

// Reject closes a row.
func (c *callee) Reject(ctx context.Context, claim ledger.FencingToken, r *ledger.Registration, reason string) error {
	return c.p.call(ctx, "Reject", func(ctx context.Context) error {
		return c.Ledger.Reject(ctx, claim, r, reason)
	})
}

// Fence writes a claim.
func (c *callee) Fence(ctx context.Context, k ledger.PositionKey, claim ledger.FencingToken) (row ledger.PositionRow, found bool, err error) {
	err = c.p.call(ctx, "Fence", func(ctx context.Context) (err error) {
		row, found, err = c.Ledger.Fence(ctx, k, claim)
		return err
	})
	return row, found, err
}

// OpenPosition makes a row.
func (c *callee) OpenPosition(ctx context.Context, k ledger.PositionKey, claim ledger.FencingToken, start ledger.Position, out ledger.Outputs) (made bool, err error) {
	err = c.p.call(ctx, "OpenPosition", func(ctx context.Context) (err error) {
		made, err = c.Ledger.OpenPosition(ctx, k, claim, start, out)
		return err
	})
	return made, err
}

// Flush writes W.
func (c *callee) Flush(ctx context.Context, as []ledger.Advance) error {
	return c.p.call(ctx, "Flush", func(ctx context.Context) error { return c.Ledger.Flush(ctx, as) })
}

// Recover takes a recovery batch.
func (c *callee) Recover(ctx context.Context, l *ledger.RecoveryBatch) (seq int64, d ledger.Position, err error) {
	err = c.p.call(ctx, "Recover", func(ctx context.Context) (err error) {
		seq, d, err = c.Ledger.Recover(ctx, l)
		return err
	})
	return seq, d, err
}

// RecordGap writes down what is gone.
func (c *callee) RecordGap(ctx context.Context, now *ledger.Advance, g *ledger.Gap) (fresh bool, err error) {
	err = c.p.call(ctx, "RecordGap", func(ctx context.Context) (err error) {
		fresh, err = c.Ledger.RecordGap(ctx, now, g)
		return err
	})
	return fresh, err
}

// Block tells why a partition is not consumed.
func (c *callee) Block(ctx context.Context, p ledger.Partition, claim ledger.FencingToken, reason, why string) (kept bool, err error) {
	err = c.p.call(ctx, "Block", func(ctx context.Context) (err error) {
		kept, err = c.Ledger.Block(ctx, p, claim, reason, why)
		return err
	})
	return kept, err
}

// MarkInSync says that nothing is missing.
func (c *callee) MarkInSync(ctx context.Context, as []ledger.Advance) (server string, refused []ledger.Partition, err error) {
	err = c.p.call(ctx, "MarkInSync", func(ctx context.Context) (err error) {
		server, refused, err = c.Ledger.MarkInSync(ctx, as)
		return err
	})
	return server, refused, err
}

// MarkStale says that something may be.
func (c *callee) MarkStale(ctx context.Context, of ledger.Partition, claim ledger.FencingToken) (kept bool, err error) {
	err = c.p.call(ctx, "MarkStale", func(ctx context.Context) (err error) {
		kept, err = c.Ledger.MarkStale(ctx, of, claim)
		return err
	})
	return kept, err
}

// Former looks for topics that are gone.
func (c *callee) Former(ctx context.Context, k ledger.PositionKey) (former []ledger.PartitionState, err error) {
	err = c.p.call(ctx, "Former", func(ctx context.Context) (err error) {
		former, err = c.Ledger.Former(ctx, k)
		return err
	})
	return former, err
}

// PutEntries tells Redis, from the tiers' own goroutine.
func (c *cache) PutEntries(ctx context.Context, now ledger.Clock, facts []ledger.CacheEntry) (ws []ledger.CacheMismatch, err error) {
	err = c.p.call(ctx, "PutEntries", func(ctx context.Context) (err error) {
		ws, err = c.Hot.PutEntries(ctx, now, facts)
		return err
	})
	return ws, err
}

// query is call for a read. It leaves a step's fault to the next write, and returns even if the
// process dies, because the session may be waiting for the caller's goroutine.
func query[T any](ctx context.Context, p *process, name string, do func(context.Context) (T, error)) (answer T, err error) {
	var got T
	var running sync.WaitGroup
	err = errDead
	running.Go(func() {
		err = p.callWith(ctx, name, 0, func(ctx context.Context) (err error) {
			got, err = do(ctx)
			return err
		})
	})
	if running.Wait(); err != nil {
		return answer, err
	}
	return got, nil
}

func (c *cache) Lookup(ctx context.Context, keys []ledger.Key, anyFormat bool) ([]ledger.CachedOrigin, error) {
	return query(ctx, c.p, "Lookup", func(ctx context.Context) ([]ledger.CachedOrigin, error) { return c.Hot.Lookup(ctx, keys, anyFormat) })
}

func (c *callee) PartitionStates(ctx context.Context) ([]ledger.PartitionState, error) {
	return query(ctx, c.p, "PartitionStates", c.Ledger.PartitionStates)
}

func (c *callee) PositionsInSync(ctx context.Context) (server string, inSync map[ledger.Partition]bool, err error) {
	server, err = query(ctx, c.p, "PositionsInSync", func(ctx context.Context) (server string, err error) {
		server, inSync, err = c.Ledger.PositionsInSync(ctx)
		return server, err
	})
	return server, inSync, err
}

func (c *callee) LockedScopes(ctx context.Context, scopes []string) (map[string]string, error) {
	return query(ctx, c.p, "LockedScopes", func(ctx context.Context) (map[string]string, error) { return c.Ledger.LockedScopes(ctx, scopes) })
}

func (c *callee) SamePayload(ctx context.Context, regs []ledger.Lookup) ([]int, error) {
	return query(ctx, c.p, "SamePayload", func(ctx context.Context) ([]int, error) { return c.Ledger.SamePayload(ctx, regs) })
}
