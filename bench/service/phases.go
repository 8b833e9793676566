package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"
)

const noEnd = math.MaxInt64

func hexOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// item is one question, as the seed's contract has it.
func item(scope, key string) map[string]any {
	return map[string]any{"scope": scope, "key": key, "payloadSha256": hexOf(key)}
}

// ask sends one question and requires the status.
func (s *stage) ask(ctx context.Context, scope, key, status string) error {
	return s.askAt(ctx, s.child.URL+"/v1/check-and-register", scope, key, status)
}

func (s *stage) askAt(ctx context.Context, url, scope, key, status string) error {
	text, err := s.wires.post(ctx, url, []byte(`{"scope":"`+scope+`","key":"`+key+`","payloadSha256":"`+hexOf(key)+`"}`))
	if err != nil {
		return err
	}
	if !strings.Contains(string(text), `"status":"`+status+`"`) {
		return fmt.Errorf("%s of %s is no %s: %s", key, scope, status, text)
	}
	return nil
}

// strictNew: each request registers a key, over 50 scopes, against a commit of one
// row behind the same HTTP stack.
func strictNew(ctx context.Context, s *stage, o options) error {
	say("NEW at %d requests a second, %s", o.newRate, o.lasts)
	bare, ours, err := s.newLatencies(ctx, o, "n")
	if err != nil {
		return err
	}
	compare("a bare commit of one row", "strict NEW", o.newRate, bare, ours, 2)
	return nil
}

// newLatencies are those of bare commits, and of new keys that begin so.
func (s *stage) newLatencies(ctx context.Context, o options, keys string) (bare, ours latencies, err error) {
	s.wires.hangUp()
	p, err := warmPair(ctx, o.newRate, s.askBare(bareCommit), func(ctx context.Context, n int) error {
		return s.ask(ctx, fmt.Sprintf("acme:new%d", n%50), fmt.Sprint(keys, n), "NEW")
	})
	if err != nil {
		return nil, nil, err
	}
	return p.inTurns(ctx, o.lasts)
}

// compare prints two lines, and the ratio of their p99 beside its goal.
func compare(baseTitle, title string, rate int, base, ours latencies, goal float64) {
	ratio := float64(ours.at(.99)) / float64(base.at(.99))
	fmt.Printf("%-52s %s\n", fmt.Sprintf("%s, %d/s", baseTitle, rate), base.text())
	fmt.Printf("%-52s %s   p99 × %.2f   goal ≤ %g: %s\n", fmt.Sprintf("%s, %d/s", title, rate), ours.text(), ratio, goal, met(ratio <= goal))
}

// oneScope: callers that wait for each other's lock and are registered together.
func oneScope(ctx context.Context, s *stage, o options) error {
	say("%d callers on one scope, %s", o.oneScope, o.lasts)
	rate, err := closed(ctx, o.oneScope, o.lasts, noEnd, func(ctx context.Context, n int64) error {
		return s.ask(ctx, "acme:one", fmt.Sprintf("o%d", n), "NEW")
	})
	if err != nil {
		return err
	}
	fmt.Printf("%-52s %8.0f calls/s   goal ≥ 3000: %s\n", fmt.Sprintf("strict NEW, %d callers on one scope", o.oneScope), rate, met(rate >= 3000))
	return nil
}

// batches: requests of many items, each of a scope of its own.
func batches(ctx context.Context, s *stage, o options) error {
	requests := int64(o.keys / o.batch)
	say("%d requests of %d items", requests, o.batch)
	rate, err := closed(ctx, o.batchers, time.Hour, requests, func(ctx context.Context, n int64) error {
		items := make([]map[string]any, o.batch)
		for i := range items {
			items[i] = item(fmt.Sprintf("acme:batch%d", n%16), fmt.Sprintf("b%d", n*int64(o.batch)+int64(i)))
		}
		body, err := json.Marshal(map[string]any{"items": items})
		if err != nil {
			return fmt.Errorf("writing a batch: %w", err)
		}
		text, err := post(ctx, s.http, s.child.URL+"/v1/check-and-register/batch", body)
		if err != nil {
			return err
		}
		if got := strings.Count(string(text), `"status":"NEW"`); got != o.batch {
			return fmt.Errorf("%d of %d items are NEW", got, o.batch)
		}
		return nil
	})
	if err != nil {
		return err
	}
	rate *= float64(o.batch)
	s.newRate = rate
	fmt.Printf("%-52s %8.0f registrations/s   goal ≥ 10000: %s\n", fmt.Sprintf("strict NEW, %d callers of /batch", o.batchers), rate, met(rate >= 10_000))
	return nil
}
