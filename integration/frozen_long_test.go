//go:build long

package integration

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// The pool pings an idle connection before it hands it out, and a frozen server never answers.
func TestFrozenPostgresFailsCallsOnIdleConnections(t *testing.T) {
	t.Parallel()
	const idle = 1100 * time.Millisecond // pgxpool pings after a second
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	l, err := cold.Open(t.Context(), cold.Config{URL: b.db.AppURL, ConnectTimeout: 2 * time.Second})
	require.NoError(t, err)
	defer l.Close()
	require.NoError(t, pg.Pause())
	defer func() { require.NoError(t, pg.Continue()) }()
	<-time.After(idle)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err = l.Register(ctx, &ledger.Chunk{Gate: ledger.IngressKafka})
	require.NoError(t, ctx.Err(), "the call must fail by itself")
	require.ErrorIs(t, err, ledger.ErrUnavailable)
}
