package main

import (
	"context"
	"time"

	"dedupledger/bench/traffic"
)

// fill makes the raw topic of the phases that drain it.
func (s *stage) fill(ctx context.Context) error {
	if err := s.makeTopic(ctx, s.raw); err != nil {
		return err
	}
	return s.fillUp(ctx, &traffic.Sink{Client: s.Kafka, Topic: s.raw, Flows: s.flows})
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
	return s.CreateTopic(ctx, name, partitions)
}
