package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

// backlog is how many messages the filter's own rate is measured by; the first third
// warms it and the broker up.
const backlog = 600_000

// besideFilter: strict NEW while a filter of the same ledger is idle, and while it takes
// half of what it can, on other scopes. Bare commits, which share no table or lock with the
// filter, tell how much of the difference is the machine's.
func besideFilter(ctx context.Context, s *stage, o options) (err error) {
	sink := s.sink()
	filter, err := s.startFilter(ctx, sink)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, filter.Kill()) }()
	most, err := s.filterRate(ctx)
	if err != nil {
		return fmt.Errorf("%w; end of the filter's log:\n%s", err, filter.Log())
	}
	say("NEW at %d requests a second, beside an idle filter and one at %.0f msg/s", o.newRate, most/2)
	bareIdle, idle, err := s.newLatencies(ctx, o, "idle")
	if err != nil {
		return err
	}
	feed, began := traffic.Feeder{Sink: sink, Rate: int(most / 2)}, time.Now()
	feed.Start(ctx, s.sent)
	bareBusy, busy, err := s.newLatencies(ctx, o, "busy")
	decided, at, counting := s.awaitDecided(ctx, 0)
	if err := errors.Join(err, counting, feed.End()); err != nil {
		return err
	}
	fmt.Printf("%-52s %8.0f msg/s alone, %.0f beside the calls\n", "the filter", most, float64(decided-backlog)/at.Sub(began).Seconds())
	compare("a bare commit, the filter idle", "strict NEW, the filter idle", o.newRate, bareIdle, idle, 2)
	compare("a bare commit, the filter at half its rate", "strict NEW, the filter at half its rate", o.newRate, bareBusy, busy, 1.5)
	return nil
}

func (s *stage) sink() *traffic.Sink {
	return &traffic.Sink{Client: s.Kafka, Topic: s.hub.ID.Raw("edifact"), Flows: traffic.Flows()}
}

// startFilter makes the topics, fills the raw one and starts `dedup run`.
func (s *stage) startFilter(ctx context.Context, sink *traffic.Sink) (*rig.Process, error) {
	if _, err := s.hub.Program.Command(ctx, "topics", "ensure", sink.Topic); err != nil {
		return nil, err
	}
	say("filtering %d messages", backlog)
	for n := range int64(backlog) {
		sink.Send(ctx, s.sent+n)
	}
	s.sent += backlog
	if err := sink.Flush(ctx); err != nil {
		return nil, err
	}
	err := s.hub.Start("run", "DEDUP_HTTP_LISTEN=")
	return s.hub.Process, err
}

// filterRate is in messages a second, until the backlog is gone.
func (s *stage) filterRate(ctx context.Context) (float64, error) {
	from, began, err := s.awaitDecided(ctx, backlog/3)
	if err != nil {
		return 0, err
	}
	to, ended, err := s.awaitDecided(ctx, backlog)
	return float64(to-from) / ended.Sub(began).Seconds(), err
}

// awaitDecided tells how many messages the filter has decided, once they are so many.
func (s *stage) awaitDecided(ctx context.Context, least int64) (n int64, at time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		if err := s.pool.QueryRow(ctx, "select coalesce(sum(d_offset), 0)::bigint from dedup_position").Scan(&n); err != nil {
			return 0, time.Time{}, fmt.Errorf("waiting for %d messages to be filtered: %w", least, err)
		}
		if n >= least {
			return n, time.Now(), nil
		}
	}
}
