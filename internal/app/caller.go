package app

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
)

// earlyRepeats do not wait for their second. Fewer at a time cost PostgreSQL more in all.
const earlyRepeats = 2000

// calls answers the API: SEEN by Redis where that can tell, all else by PostgreSQL,
// those of one ledger scope together. Facts of what is committed go to Redis. At a
// stop what Redis answered is counted before its parts are closed.
func (a *app) calls(ctx context.Context, tiers *ledger.Tiers, observe observer) *ledger.HotCaller {
	log := a.Log.With("component", "api")
	var counter ledger.Repeater = a.cold
	drain := a.drain(tiers, log)
	if drain != nil {
		counter = drain.Ahead(counter)
	}
	repeats := ledger.NewRepeats(ledger.RepeatsConfig{
		Early: earlyRepeats, Cold: counter, Confirm: tiers.Confirm, Keep: a.Config.Sightings.KeepPerKey, Log: log, Wait: a.Config.HTTP.CallTimeout / 4,
	})
	a.cleanup.onStop("repeats that Redis answered", repeats.Close)
	h := ledger.NewHotCaller(ledger.HotCallerConfig{
		Next: timely{ledger.NewGatherer(ledger.GatherConfig{Next: &observed{next: a.cold, observe: observe}, Timeout: a.Config.HTTP.CallTimeout})},
		Hot:  a.hot, Repeats: repeats, Drain: drain, Withdraw: a.cold, Tombs: a.hot, Confirm: tiers.Confirm,
		Observe: func(took time.Duration, _, _ int, err error) { observe(ledger.TierHot, took, err) },
	})
	a.cleanup.onStop("closed rows for Redis", h.Close)
	showRepeats(a.reg, repeats, h)
	if drain != nil {
		a.admitScopes(ctx, h)
	}
	a.readClock(ctx, h)
	a.beside(ctx, "PostgreSQL's clock", func(ctx context.Context) { a.followClock(ctx, h) })
	return h
}

const clockEvery = 10 * time.Second

// followClock keeps the time by which Redis answers, also while no call reaches
// PostgreSQL: a process that was idle until PostgreSQL went away still says SEEN.
func (a *app) followClock(ctx context.Context, h *ledger.HotCaller) {
	for tick := time.Tick(clockEvery); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			a.readClock(ctx, h)
		}
	}
}

// readClock leaves the reading of before where PostgreSQL is away, of which others tell.
func (a *app) readClock(ctx context.Context, h *ledger.HotCaller) {
	ctx, cancel := context.WithTimeout(ctx, clockEvery)
	defer cancel()
	if now, err := a.cold.Clock(ctx); err == nil {
		h.SetClock(now)
	}
}

// observed is PostgreSQL with its calls in the metrics.
type observed struct {
	next    ledger.Caller
	observe observer
}

// Call is ledger.Caller.
func (o *observed) Call(ctx context.Context, calls []ledger.Call) (*ledger.CallAnswer, error) {
	start := time.Now()
	answer, err := o.next.Call(ctx, calls)
	o.observe(ledger.TierCold, time.Since(start), err)
	return answer, err
}

// timely answers when its caller's time is over. A statement that was sent is never
// cancelled, so PostgreSQL may keep it longer than that. It stands behind what Redis
// answers: of a batch that is answered, whatever PostgreSQL keeps.
type timely struct{ next ledger.Caller }

// Call is ledger.Caller.
func (b timely) Call(ctx context.Context, calls []ledger.Call) (*ledger.CallAnswer, error) {
	type outcome struct {
		answer *ledger.CallAnswer
		err    error
	}
	done := make(chan outcome, 1)
	go func() {
		answer, err := b.next.Call(ctx, calls)
		done <- outcome{answer, err}
	}()
	select {
	case o := <-done:
		return o.answer, o.err
	case <-ctx.Done():
		return nil, fmt.Errorf("registering calls: %w: %w", ledger.ErrUnavailable, context.Cause(ctx))
	}
}
