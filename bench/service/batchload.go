package main

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
)

const (
	batchPath = "/v1/check-and-register/batch"
	isNew     = `"status":"NEW"`
	isSeen    = `"status":"SEEN"`
)

// batchLoad is a series of requests with o.batch items each.
type batchLoad struct {
	title, path string
	want        string // in every result
	requests    int    // 0: as many as fit into o.lasts
	body        func(n int64) []byte
}

func (s *stage) batchLoad(ctx context.Context, o options, l batchLoad) (throughput, error) {
	lasts, most := o.lasts, int64(noEnd)
	if l.requests > 0 {
		lasts, most = time.Hour, int64(l.requests)
	}
	<-time.After(settling)
	var hot, all atomic.Int64
	rate, err := s.core(ctx, l.title, float64(o.batch), func() (float64, error) {
		return closed(ctx, o.batchers, lasts, most, func(ctx context.Context, n int64) error {
			text, err := post(ctx, s.http, s.child.URL+l.path, l.body(n))
			if err == nil && bytes.Count(text, []byte(l.want)) != o.batch {
				err = fmt.Errorf("not all results have %s: %.300s", l.want, text)
			}
			hot.Add(int64(bytes.Count(text, []byte(`hot"`))))
			all.Add(int64(o.batch))
			return err
		})
	})
	if hot.Load() > 0 {
		fmt.Printf("%-52s %8.1f %%\n", "  answered by Redis", 100*float64(hot.Load())/float64(all.Load()))
	}
	return rate, err
}

func inTurn(bodies [][]byte) func(int64) []byte {
	return func(n int64) []byte { return bodies[n%int64(len(bodies))] }
}

// bodiesOf writes the requests for o.keys items before the clock runs. An item's text goes
// into the envelope of its request's first item.
func bodiesOf(o options, envelope, item func(n int) string) (bodies [][]byte) {
	for from := 0; from+o.batch <= o.keys; from += o.batch {
		items := make([]string, o.batch)
		for i := range items {
			items[i] = item(from + i)
		}
		bodies = append(bodies, []byte(envelope(from)+strings.Join(items, ",")+"]}"))
	}
	return bodies
}

// registrations sends o.keys items through /batch once. attempt is JSON.
func registrations(o options, title, want, attempt string, item func(n int) (scope string, key int)) batchLoad {
	bodies := bodiesOf(o, func(int) string { return `{"items":[` }, func(n int) string {
		scope, key := item(n)
		return fmt.Sprintf(`{"scope":%q,"key":"k%d","payloadSha256":%q,"attempt":%s}`, scope, key, hexOf(fmt.Sprint(key)), attempt)
	})
	return batchLoad{title: title, path: batchPath, want: want, requests: len(bodies), body: inTurn(bodies)}
}

func againstNew(seen, fresh float64) {
	fmt.Printf("%-52s %8.2f   goal ≥ 2: %s\n", "  SEEN / NEW", seen/fresh, met(seen >= 2*fresh))
}

// repeats measures first duplicates that name their attempt, and a retry loop, in which
// duplicates beyond sightings.keep_per_key are only counted.
func repeats(ctx context.Context, s *stage, o options) error {
	distinct := func(n int) (string, int) { return fmt.Sprint("acme:named", n/o.batch%16), n }
	fresh, err := s.batchLoad(ctx, o, registrations(o, "NEW with an attempt, /batch", isNew, `"first"`, distinct))
	if err != nil {
		return err
	}
	again, err := s.batchLoad(ctx, o, registrations(o, "SEEN with an attempt, /batch", isSeen, `"second"`, distinct))
	if err != nil {
		return err
	}
	againstNew(again.perSecond, fresh.perSecond)
	bodies, err := s.repeated(o)
	if err != nil {
		return err
	}
	again, err = s.batchLoad(ctx, o, batchLoad{title: "SEEN, one batch in a retry loop", path: batchPath, want: isSeen, body: inTurn(bodies[:1])})
	if err == nil {
		againstNew(again.perSecond, s.newRate)
	}
	return err
}

// mixedScopes measures batches with 20 items for each scope.
func mixedScopes(ctx context.Context, s *stage, o options) error {
	item := func(n int) (string, int) { return fmt.Sprint("acme:mixed", n%50), n }
	_, err := s.batchLoad(ctx, o, registrations(o, "NEW, 50 scopes in each batch", isNew, "null", item))
	if err == nil {
		_, err = s.batchLoad(ctx, o, registrations(o, "SEEN, 50 scopes in each batch", isSeen, "null", item))
	}
	return err
}

// lookups measures /v1/lookup for cached keys, and for unknown ones, which PostgreSQL answers.
func lookups(ctx context.Context, s *stage, o options) error {
	if _, err := s.hub.Program.Command(ctx, "warm", "--scope", "acme:batch*"); err != nil {
		return err
	}
	load := func(title, prefix, want string) (throughput, error) {
		bodies := bodiesOf(o, func(n int) string { return fmt.Sprintf(`{"scope":%q,"keys":[`, s.batchScope(int64(n), o)) },
			func(n int) string { return fmt.Sprintf(`"%s%d"`, prefix, n) })
		return s.batchLoad(ctx, o, batchLoad{title: title, path: "/v1/lookup", want: want, body: inTurn(bodies)})
	}
	rate, err := load("lookup of known keys", "b", `"found":true`)
	if err != nil {
		return err
	}
	fmt.Printf("%-52s %8.0f   goal ≥ 150000: %s\n", "  per server core and second", rate.perCore, met(rate.perCore >= 150_000))
	_, err = load("lookup of unknown keys", "unknown", `"found":false`)
	return err
}
