package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

// outageEvery is between two looks at what is committed: pauses are exact to it
// and to the time of the answer.
const outageEvery = 50 * time.Millisecond

// A backlog is cut into parts, of which each stretch takes one: half of one to
// warm up, four as usual, two without Redis. The rest is there so that no
// partition is at its end meanwhile, since some sessions are faster than others.
const backlogParts = 12

// outage is one repetition: a filter that works off a backlog while Redis and
// then PostgreSQL are taken from it.
type outage struct {
	*stage
	hub  *rig.Hub
	sink *traffic.Sink
	feed traffic.Feeder
	seen timeline
}

// outage measures what a filter does without Redis, and when PostgreSQL was away
// and is back. Stretches as usual lie between, so that what else the machine does
// is in both; messages come at a fixed rate all along.
func (s *stage) outage(ctx context.Context, n int) (f figures, err error) {
	name := s.id + "-outage-" + strconv.Itoa(n)
	raw := "raw-ingest." + name
	h, err := s.Install(ctx, s.plainHub(name, name, scopes, raw))
	if err != nil {
		return f, err
	}
	defer h.Remove(ctx)

	o := &outage{stage: s, hub: h}
	if err := o.fillBacklog(ctx, raw); err != nil {
		return f, err
	}
	if err := o.start(ctx); err != nil {
		return f, err
	}
	f, err = o.measure(ctx)
	if err != nil {
		_ = o.feed.End() // the error that counts is the first
		return f, errors.Join(fmt.Errorf("%w; end of its log:\n%s", err, o.hub.Process.Log()), s.allBack(ctx))
	}
	if err := o.hub.Process.Terminate(ctx); err != nil {
		return f, err
	}
	return f, checkAccounts(ctx, h, o.feed.Sent())
}

// fillBacklog gives each scope a partition, so that sessions have as much to do each, as long as
// their number divides that of the scopes.
func (o *outage) fillBacklog(ctx context.Context, raw string) error {
	flows := slices.Clone(o.flows)
	for i := range flows {
		flows[i].Partition = int32(i)
	}
	o.sink = &traffic.Sink{Client: o.Kafka, Topic: raw, Flows: flows}
	if err := o.AwaitTopic(ctx, raw, scopes); err != nil {
		return err
	}
	return o.fillUp(ctx, o.sink)
}

// start runs the filter, and then the messages that come meanwhile.
func (o *outage) start(ctx context.Context) error {
	if err := o.hub.Start("run", "DEDUP_REDIS_ADDRS="+o.redis.Addr(), "DEDUP_HTTP_LISTEN="+o.hub.Address); err != nil {
		return err
	}
	o.feed = traffic.Feeder{Sink: o.sink, Rate: o.o.rate}
	o.feed.Start(ctx, o.o.messages)
	return nil
}

// allBack lets the phases behind have their services.
func (s *stage) allBack(ctx context.Context) error {
	return errors.Join(s.redis.Continue(), s.redis.Start(ctx), s.Postgres.Start(ctx))
}

// until looks on, at every step of outageEvery, until something has come.
func (o *outage) until(ctx context.Context, come func() (bool, error)) error {
	moved := time.Now()
	return rig.Poll(ctx, outageEvery, func() (bool, error) {
		if err := o.hub.Process.Ended(); err != nil {
			return false, err
		}
		if done := o.offsets(ctx, o.hub.ID.Group(), o.sink.Topic); done.sum() > o.done() {
			moved = time.Now()
			o.seen = append(o.seen, moment{moved, done})
		} else if len(o.seen) > 0 {
			o.seen = append(o.seen, moment{time.Now(), o.seen[len(o.seen)-1].done})
		}
		if limit := rig.StuckAfter + o.o.away; time.Since(moved) > limit {
			return false, fmt.Errorf("no progress for %s at %d of %d messages", limit, o.done(), o.feed.Sent())
		}
		return come()
	})
}

// during looks on while something is done.
func (o *outage) during(ctx context.Context, do func(context.Context) error) error {
	ended := make(chan error, 1)
	go func() { ended <- do(ctx) }()
	return o.until(ctx, func() (bool, error) {
		select {
		case err := <-ended:
			return true, err
		default:
			return false, nil
		}
	})
}

// done is how many messages are committed.
func (o *outage) done() int64 {
	if len(o.seen) == 0 {
		return 0
	}
	return o.seen[len(o.seen)-1].done.sum()
}
