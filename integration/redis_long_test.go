//go:build long

package integration

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestFactsLiveNoLongerThanTheirWindow: every key of the prefix has a TTL, at
// most what is left of the row's window, also when a resend writes it again.
// There is one per live row.
func TestFactsLiveNoLongerThanTheirWindow(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Flows: `- {match: "acme:short", window: 1s}
- {match: "acme:long", window: 1h}`})
	c := redisClient(t, shared.services.RedisAddr)
	f := b.start(t, 0, patient)
	again := windowed("acme:long", "again", "x", time.Hour)
	b.produce(t, windowed("acme:short", "gone", "x", time.Second), again, windowed("acme:long", "once", "x", time.Hour))
	b.produce(t, traffic(rng, "f", 1000)...)
	b.awaitOutputs(t)
	// After this long, a renewed TTL would exceed the tolerance.
	b.awaitSQL(t, `select max(first_seen_at) + $1::interval < clock_timestamp() from dedup_ledger where flow in ('long', 'short')`, onItsWay+2*time.Second)
	b.produce(t, again)
	b.awaitOutputs(t)
	rest := b.restOfWindows(t) // read first: what is left only shrinks
	b.awaitFacts(t, c, len(rest))
	facts, err := b.facts(t.Context(), c)
	require.NoError(t, err)
	for key, left := range facts {
		require.Contains(t, rest, key)
		require.Positive(t, left, "a key without a TTL: %s", key)
		require.LessOrEqual(t, left, rest[key]+onItsWay)
		require.LessOrEqual(t, left, ediWindow)
	}
	require.Len(t, facts, len(rest), "one per live row")
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestRedisNeverReached: the filter is ready without Redis, and does not say of one
// that it has not reached that it is well, before there is a message or after.
func TestRedisNeverReached(t *testing.T) {
	t.Parallel()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0, "DEDUP_REDIS_ADDRS="+l.Addr().String())
	says := func(what string) string {
		code, body, err := f.get(t.Context(), "/readyz")
		require.NoError(t, err)
		require.Equal(t, 200, code, body)
		require.NotContains(t, body, `"redis":"ok"`, what)
		return body
	}
	says("at the first look")
	until(t, "the first call has failed", func(context.Context) (bool, error) {
		return strings.Contains(says("idle"), `"redis":"no answer to the last call (`), nil
	})
	for i := range 10 {
		b.produce(t, orders("acme:edifact", i, 1)...)
		b.awaitOutputs(t)
	}
	until(t, "down", func(context.Context) (bool, error) {
		return strings.Contains(says("at work"), `"redis":"down, verdicts unaffected"`), nil
	})
	t.Log(strings.TrimSpace(says("at the end")))
	b.check(t)
	f.term(t)
	b.checkStopped(t)
	// One that answers is well, once it has.
	f = b.start(t, 0)
	until(t, "ok", func(ctx context.Context) (bool, error) {
		_, body, err := f.get(ctx, "/readyz")
		return strings.Contains(body, `"redis":"ok"`), err
	})
	f.term(t)
}
