package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

// compareFlood times other tenants' messages while the filter works off one tenant's backlog.
func (s *stage) compareFlood(ctx context.Context, o *peerOptions, others []rig.Binary) error {
	lanes := s.filterLanes(others)
	for _, l := range lanes {
		l.flood = o.flood
	}
	if err := s.sub(floodWorkload).timeLanes(ctx, lanes, o.repeat, traffic.Due(latencyRate, o.latencyFor)); err != nil {
		return err
	}
	printHead(os.Stdout, fmt.Sprintf("From produce to clean at %d messages/s, beside another tenant's backlog", latencyRate),
		"Program", "p50, ms", "p99, ms")
	for _, l := range lanes {
		printRow(os.Stdout, l.title, withRange("%.1f", l.p50), withRange("%.1f", l.p99))
	}
	return nil
}

// floodPartition is one that no flow uses.
func (s *stage) floodPartition() (n int32) {
	for slices.ContainsFunc(s.flows, func(f traffic.Flow) bool { return f.Partition == n }) {
		n++
	}
	return n
}

func (s *stage) produceFlood(ctx context.Context, records int64) error {
	var first kgo.FirstErrPromise
	load, scope, partition := workload{size: valueSize, scopes: 1}, []byte("flood:edifact"), s.floodPartition()
	for n := range records {
		r := load.record(s.flows, n)
		r.Topic, r.Key, r.Partition = s.raw, scope, partition
		s.Kafka.Produce(ctx, r, first.Promise())
	}
	if err := errors.Join(s.Kafka.Flush(ctx), first.Err()); err != nil {
		return fmt.Errorf("producing to %s: %w", s.raw, err)
	}
	return nil
}
