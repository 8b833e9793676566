package outbox

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	queryTimeout = 30 * time.Second
	// overlapFrom is the number of outcomes that is worth a transaction of its own.
	overlapFrom = 32
)

// lease is a claimed message.
type lease struct {
	Delivery
	size         int // of the payload, which the claim leaves out if it is large
	attemptsUsed int // since the last Retry
	failures     int // of the destination, when the message was claimed
	status       Status
	code         string
}

func scanLease(row pgx.CollectableRow) (*lease, error) {
	var l lease
	var route *struct {
		Destination
		Failures int
	}
	err := row.Scan(&l.ID, &l.Partner, &l.Key, &l.Envelope, &l.Payload, &l.size, &l.Headers, &l.Attempt, &l.attemptsUsed, &l.status, &l.code, &route)
	if route != nil {
		l.Destination, l.failures = route.Destination, route.Failures
	}
	return &l, err
}

// large returns the bytes that count against the limits of dedup_outbox_pick.
func (l *lease) large() int { return l.size - len(l.Payload) }

// outcome is the result of an attempt.
type outcome struct {
	id      int64
	partner string
	token   int
	status  Status
	code    string
	wait    time.Duration
	large   int    // see lease.large
	pause   *pause // if the destination failed
}

// dispatcher is the state of one Run or Drain. It claims and records in batches, and only
// for free workers, so no lease runs out in a queue.
type dispatcher struct {
	*Relay
	done       chan outcome
	running    int
	busy       map[string]int // running, by partner
	held       map[string]int // bytes of large payloads, by partner
	unrecorded []outcome
	surveyed   time.Time
	warned     string
	backlog    bool // the last step succeeded and occupied every worker
}

func newDispatcher(r *Relay) *dispatcher {
	return &dispatcher{Relay: r, done: make(chan outcome, r.config.Workers), busy: map[string]int{}, held: map[string]int{}}
}

// step records finished attempts and starts new ones.
func (d *dispatcher) step(ctx context.Context) (idle bool, err error) {
	defer func() { d.backlog = err == nil && d.room() == 0 }()
	// A concurrent claim would not see a pause.
	if d.backlog && len(d.unrecorded) >= overlapFrom && !slices.ContainsFunc(d.unrecorded, func(o outcome) bool { return o.pause != nil }) {
		// With room left, claim again: the outcomes may have unblocked ordered partners.
		if err := d.overlap(ctx); err != nil || d.room() == 0 {
			return false, err
		}
	}
	var leases []*lease
	d.unrecorded, leases, err = d.exchange(ctx, d.unrecorded, d.room())
	d.start(ctx, leases)
	return err == nil && len(leases)+d.running+len(d.unrecorded) == 0, err
}

func (d *dispatcher) room() int { return d.config.Workers - d.running }

// overlap records and claims at the same time, on two connections.
func (d *dispatcher) overlap(ctx context.Context) error {
	recorded := make(chan error)
	go func() {
		var err error
		d.unrecorded, _, err = d.exchange(ctx, d.unrecorded, 0)
		recorded <- err
	}()
	_, leases, err := d.exchange(ctx, nil, d.room())
	d.start(ctx, leases)
	return errors.Join(err, <-recorded)
}

func (d *dispatcher) start(ctx context.Context, leases []*lease) {
	for _, l := range leases {
		if l.status == Dead {
			d.config.Logger.Warn("outbox message is out of attempts", "id", l.ID, "partner", l.Partner, "code", l.code)
			continue
		}
		d.running++
		add(d.busy, l.Partner, 1)
		add(d.held, l.Partner, l.large())
		go func() { d.done <- d.attempt(ctx, l) }()
	}
}

// exchange records outcomes and claims up to room messages in one transaction. It outlives
// ctx, because a cancelled claim could commit and leave its leases unused.
func (d *dispatcher) exchange(ctx context.Context, outcomes []outcome, room int) (unrecorded []outcome, leases []*lease, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()
	var batch pgx.Batch
	var locked []int64
	for _, o := range outcomes {
		if o.pause != nil {
			d.queuePause(&batch, o)
		}
	}
	if len(outcomes) > 0 {
		batch.Queue(`select dedup_outbox_record($1, $2, $3, $4, $5)`, columns(outcomes)...).
			QueryRow(func(row pgx.Row) error { return row.Scan(&locked) })
	}
	if c := &d.config; room > 0 {
		batch.Queue(`select * from dedup_outbox_lease($1, $2, $3, $4, $5, $6, $7, $8)`,
			c.Partners, c.own(), jsonObject(d.busy), jsonObject(d.held), room, c.PartnerWorkers, c.Lease, c.MaxAttempts).
			Query(func(rows pgx.Rows) (err error) {
				leases, err = pgx.CollectRows(rows, scanLease)
				return err
			})
	}
	if batch.Len() == 0 {
		return nil, nil, nil
	}
	if err := d.pool.SendBatch(ctx, &batch).Close(); err != nil {
		return outcomes, nil, classify(err)
	}
	return slices.DeleteFunc(outcomes, func(o outcome) bool { return !slices.Contains(locked, o.id) }), leases, nil
}

func columns(outcomes []outcome) []any {
	n := len(outcomes)
	ids, tokens, statuses, codes, waits := make([]int64, n), make([]int, n), make([]string, n), make([]string, n), make([]time.Duration, n)
	for i, o := range outcomes {
		ids[i], tokens[i], statuses[i], codes[i], waits[i] = o.id, o.token, string(o.status), o.code, o.wait
	}
	return []any{ids, tokens, statuses, codes, waits}
}

// await waits up to limit for an attempt to end, and collects all that have.
func (d *dispatcher) await(ctx context.Context, limit time.Duration) {
	select {
	case o := <-d.done:
		d.collect(o)
	case <-time.After(limit):
	case <-ctx.Done():
	}
	for len(d.done) > 0 {
		d.collect(<-d.done)
	}
}

func (d *dispatcher) collect(o outcome) {
	d.unrecorded = append(d.unrecorded, o)
	d.running--
	add(d.busy, o.partner, -1)
	add(d.held, o.partner, -o.large)
}

// add keeps zeros out of counts, which are sent with each claim.
func add(counts map[string]int, partner string, n int) {
	if counts[partner] += n; counts[partner] == 0 {
		delete(counts, partner)
	}
}

// finish awaits and records the running attempts. One that stays unrecorded is repeated
// when its lease expires.
func (d *dispatcher) finish(ctx context.Context) error {
	for d.running > 0 {
		d.collect(<-d.done)
	}
	_, _, err := d.exchange(ctx, d.unrecorded, 0)
	return err
}
