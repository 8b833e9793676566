//go:build tools

package ends

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/devservices"
)

// A named statement of one command would stay on the server connection and collide with the next.
func TestOutboxCommandsBehindPgBouncer(t *testing.T) {
	t.Parallel()
	db, err := bed.CreateDatabase(t.Context(), testbed.Name())
	require.NoError(t, err)
	bouncer, err := bed.StartPgBouncer(t.Context(), db.AdminURL, devservices.PgBouncerOptions{PoolMode: "transaction", PoolSize: 2})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(bouncer.Close(), db.Drop(context.WithoutCancel(t.Context())))) })
	run := func(args string) string {
		return dedup(t, []string{"DEDUP_OUTBOX_URL=" + bouncer.URL(db.OwnerURL)}, 0, strings.Fields("outbox "+args)...)
	}
	dir := t.TempDir()
	run("migrate")
	run("agree globex --dir " + dir)
	run("agree globex --key-format {counter}")
	pool, err := pgxpool.New(t.Context(), db.OwnerURL)
	require.NoError(t, err)
	defer pool.Close()
	testbed.Exec(t, pool, "select dedup_outbox_put('globex', n::text, repeat('x', n * 500)::bytea) from generate_series(1, 200) n")
	require.Contains(t, run("relay --once"), "sent 200")
	last, err := os.ReadFile(dir + "/globex+000000200")
	require.NoError(t, err)
	require.Equal(t, strings.Repeat("x", 100_000), string(last))
	for _, command := range []string{"ack globex 000000001", "list", "agreements", "retry globex", "purge"} {
		run(command)
	}
}
