package main

import (
	"context"
	"errors"
	"fmt"

	"dedupledger/internal/dev/rig"
)

// seen: keys of the batches once more. At their rate Redis may have been told only most.
func seen(ctx context.Context, s *stage, o options) error {
	if _, err := s.hub.Program.Command(ctx, "warm", "--scope", "acme:batch*"); err != nil {
		return err
	}
	known := int64(o.keys / o.batch * o.batch)
	return s.byRedis(ctx, o, "hot SEEN", "dedup_hot_repeats_total", "answered", func(ctx context.Context, n int) error {
		at := int64(n) % known
		return s.ask(ctx, s.batchScope(at, o), fmt.Sprintf("b%d", at), "SEEN")
	})
}

// fastNew: each request claims a key, over 16 scopes that the ledger knows.
func fastNew(ctx context.Context, s *stage, o options) error {
	for n := range 16 {
		if err := s.ask(ctx, fmt.Sprintf("acme:fast%d", n), "first", "NEW"); err != nil {
			return err
		}
	}
	return s.byRedis(ctx, o, "fast NEW", "dedup_fast_calls_total", "claimed", func(ctx context.Context, n int) error {
		return s.ask(ctx, fmt.Sprintf("acme:fast%d", n%16), fmt.Sprintf("f%d", n), "NEW")
	})
}

// byRedis measures calls that Redis answers, which the metric hot counts under outcome: as callers
// see them, against a bare round trip behind the same HTTP stack, and as the server does.
func (s *stage) byRedis(ctx context.Context, o options, title, hot, outcome string, send sender) error {
	say("%s at %d requests a second, %s", title, o.seenRate, o.lasts)
	p, err := warmPair(ctx, o.seenRate, s.askBare(bareGet), send)
	if err != nil {
		return err
	}
	before, err := s.metrics(ctx)
	if err != nil {
		return err
	}
	bare, ours, err := p.inTurns(ctx, o.lasts)
	if err != nil {
		return err
	}
	between, err := s.metrics(ctx)
	if err != nil {
		return err
	}
	// Between turns the server flushes undisturbed, so its histogram comes from one unbroken run.
	if _, err := p.ours.ask(ctx, o.seenRate, o.lasts); err != nil {
		return err
	}
	after, err := s.metrics(ctx)
	if err != nil {
		return err
	}
	compare("a bare GET of Redis", title, o.seenRate, bare, ours, 3)
	const calls, quickly = "dedup_http_request_seconds", `le="0.001"`
	ok := []string{`code="200"`, `method="POST"`, `route="/v1/check-and-register"`}
	grown := func(from rig.Metrics, name string, labels ...string) float64 {
		return after.Sum(name, labels...) - from.Sum(name, labels...)
	}
	percent := grown(between, calls+"_count", ok...) / 100
	quick := grown(between, calls+"_bucket", append(ok, quickly)...) / percent
	bareQuick := 100 * grown(before, "bare_seconds_bucket", quickly) / grown(before, "bare_seconds_count")
	fmt.Printf("%-52s %.2f %% within 1 ms (bare: %.2f %%), %.1f %% by Redis   goal p99 < 1 ms: %s\n", title+", unbroken, by the server's histogram",
		quick, bareQuick, grown(between, hot, `outcome="`+outcome+`"`)/percent, met(quick >= 99))
	return nil
}

// metrics are those of both servers.
func (s *stage) metrics(ctx context.Context) (rig.Metrics, error) {
	ours, err := s.child.Metrics(ctx)
	bare, bareErr := s.bare.Metrics(ctx)
	return append(ours, bare...), errors.Join(err, bareErr)
}
