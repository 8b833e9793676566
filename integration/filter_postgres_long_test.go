//go:build long

package integration

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// TestPostgresDownTwentySeconds: the filter stands still, says so, and goes on
// by itself; nothing is lost, nothing passes meanwhile.
func TestPostgresDownTwentySeconds(t *testing.T) {
	t.Parallel()
	for _, way := range []struct {
		name     string
		down, up func(context.Context, *devservices.Postgres) error
	}{
		{"stopped", func(ctx context.Context, pg *devservices.Postgres) error { return pg.Stop(ctx) }, startAgain},
		{"killed", func(_ context.Context, pg *devservices.Postgres) error { return pg.Kill() }, startAgain},
		{
			"frozen", func(_ context.Context, pg *devservices.Postgres) error { return pg.Pause() },
			func(_ context.Context, pg *devservices.Postgres) error { return pg.Continue() },
		},
	} {
		t.Run(way.name, func(t *testing.T) {
			t.Parallel()
			rng := seeded(t)
			pg := ownPostgres(t)
			b := newBundle(t, setup{Postgres: pg})
			f := b.start(t, 0)
			l := b.startLoad(t, rng, "p", 4)
			l.passMore(t, 200)
			require.NoError(t, way.down(t.Context(), pg))
			f.aliveFor(t, 20*time.Second)
			f.awaitReason(t, `"postgres":"no answer for`)
			f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(v float64) bool { return v > 0 })
			passed := len(l.k.seen)
			l.k.follow(t, time.Second)
			stands := len(l.k.seen)
			l.k.follow(t, time.Second)
			require.Len(t, l.k.seen, stands, "outputs while Postgres is down (%d when it went)", passed)
			require.NoError(t, way.up(t.Context(), pg))
			f.awaitReady(t)
			l.passMore(t, 300)
			l.end(t)
			b.check(t)
			f.term(t)
			b.checkStopped(t)
		})
	}
}
