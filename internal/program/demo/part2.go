package demo

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
)

// A kill happens once enough messages are decided and enough of them are still
// uncommitted, or at the latest at a given number of committed outputs.
var kills = []struct{ decided, latest int }{{3000, 4500}, {6000, 8000}}

const wantAhead = 200

// killed is the state at a kill.
type killed struct {
	pid       int
	committed int // of part 2
	ahead     int // registered, without a committed output
	back      time.Duration
	next      int // pid of the process that came back
}

// crash is part 2.
func (d *demo) crash(ctx context.Context) error {
	d.line("2. Crash. %s messages, %s of them resends; kill -9 in the middle, twice", thousands(distinct+resends), thousands(resends))
	from := len(d.broker.tracker.sent)
	if err := d.broker.send(ctx, traffic()); err != nil {
		return err
	}
	ahead, late := 0, false
	var last killed
	for _, at := range kills {
		k, err := d.killAt(ctx, from, at.decided, at.latest)
		if err != nil {
			return err
		}
		d.line("   killed pid %-6d %s outputs committed; the ledger had already registered %5s more", k.pid, pad(k.committed), thousands(k.ahead))
		ahead += k.ahead
		late = late || k.committed >= distinct+resends
		last = k
	}
	d.line("   pid %d back at work %.1f s after the kill", last.next, last.back.Seconds())
	if err := d.drain(ctx, from); err != nil {
		return err
	}
	t := d.broker.tracker.count(from)
	if late {
		t.fault("a kill came after the work was done")
	}
	v := t.verdicts
	d.line("   %-73slost %d   doubled %d   %s", fmt.Sprintf("in %s = delivered %s + resend %s + review %s + unreadable %s", thousands(t.in),
		thousands(v[ledger.New]), thousands(v[ledger.Seen]), thousands(v[ledger.Drift]), thousands(v[ledger.Invalid])),
		t.lost, t.repeated+t.doubled, d.verdict(t.is(distinct, resends, 0, 0)))
	d.explain(t.faults)
	if ahead > 0 {
		d.line(`   (a ledger that stores only "seen" would have thrown those %s messages away)`, thousands(ahead))
	} else {
		d.line("   (both kills fell between two batches: the ledger was not ahead this time)")
	}
	return nil
}

func pad(n int) string { return fmt.Sprintf("%6s", thousands(n)) }

// killAt kills the filter mid-batch, records the state, restarts it and waits for
// its first commit.
func (d *demo) killAt(ctx context.Context, from, decided, latest int) (killed, error) {
	if err := d.awaitMoment(ctx, from, decided, latest); err != nil {
		return killed{}, err
	}
	k := killed{pid: d.filter.pid()}
	at := time.Now()
	if err := d.filter.kill(); err != nil {
		return k, err
	}
	if err := d.registry.awaitDisconnected(ctx); err != nil {
		return k, err
	}
	committed, err := d.broker.committed(ctx)
	if err != nil {
		return k, err
	}
	k.committed = d.broker.tracker.below(from, committed)
	if k.ahead, err = d.registry.ahead(ctx, committed); err != nil {
		return k, err
	}
	if err := d.filter.start(); err != nil {
		return k, err
	}
	k.next = d.filter.pid()
	err = d.awaitCommitted(ctx, from, k.committed+1)
	k.back = time.Since(at)
	return k, err
}

// awaitMoment waits until the ledger is ahead of the committed outputs.
func (d *demo) awaitMoment(ctx context.Context, from, decided, latest int) error {
	ctx, cancel := d.filter.alive(ctx)
	defer cancel()
	ctx, done := context.WithTimeoutCause(ctx, partWithin, fmt.Errorf("the filter did not get to %d messages within %s", decided, partWithin))
	defer done()
	return await(ctx, func() (bool, error) {
		offsets, err := d.broker.committed(ctx)
		if err != nil {
			return false, err
		}
		known, err := d.registry.decided(ctx)
		if err != nil {
			return false, err
		}
		committed := sum(offsets)
		return known-from >= decided && known-committed >= wantAhead || committed-from >= latest, nil
	})
}

// awaitCommitted returns when so many outputs are committed, counted from the record at from.
func (d *demo) awaitCommitted(ctx context.Context, from, n int) error {
	if from+n > len(d.broker.tracker.sent) {
		return nil // the work was done already
	}
	ctx, cancel := d.filter.alive(ctx)
	defer cancel()
	ctx, done := context.WithTimeoutCause(ctx, partWithin, fmt.Errorf("the filter did not resume within %s", partWithin))
	defer done()
	return await(ctx, func() (bool, error) {
		offsets, err := d.broker.committed(ctx)
		return d.broker.tracker.below(from, offsets) >= n, err
	})
}
