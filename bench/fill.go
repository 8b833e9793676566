package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
	"dedupledger/topics"
)

// fill makes the raw topic of the phases that drain it.
func (s *stage) fill(ctx context.Context) error {
	if err := s.makeTopic(ctx, s.raw); err != nil {
		return err
	}
	return s.fillUp(ctx, &traffic.Sink{Client: s.client, Topic: s.raw, Flows: s.flows})
}

// fillUp produces all messages.
func (s *stage) fillUp(ctx context.Context, k *traffic.Sink) error {
	began := time.Now()
	for n := range s.o.messages {
		k.Send(ctx, n)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if err := k.Flush(ctx); err != nil {
		return err
	}
	say("filled %s with %d messages in %s", k.Topic, s.o.messages, time.Since(began).Round(time.Second))
	return nil
}

func (s *stage) makeTopic(ctx context.Context, name string) error {
	return s.makeTopicOf(ctx, name, partitions)
}

func (s *stage) makeTopicOf(ctx context.Context, name string, partitions int32) error {
	if _, err := s.admin.CreateTopic(ctx, partitions, 1, nil, name); err != nil {
		return fmt.Errorf("making topic %s: %w", name, err)
	}
	return s.awaitTopic(ctx, name, partitions)
}

// awaitTopic waits for a topic that was made: the broker answers before it knows
// it itself.
func (s *stage) awaitTopic(ctx context.Context, name string, count int32) error {
	err := rig.Until(ctx, func() (bool, error) {
		l, err := topics.FetchLayout(ctx, s.admin, name)
		return err == nil && l.Count(name) == count, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for topic %s: %w", name, err)
	}
	return nil
}

// dropTopics makes room; what is left is removed with the broker's folder.
func (s *stage) dropTopics(ctx context.Context, names ...string) {
	answers, err := s.admin.DeleteTopics(ctx, names...)
	for _, a := range answers {
		if !errors.Is(a.Err, kerr.UnknownTopicOrPartition) { // a run may end before it has made them
			err = errors.Join(err, a.Err)
		}
	}
	if err != nil {
		say("topics were not removed: %v", err)
	}
}
