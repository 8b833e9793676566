package outbox_test

import (
	"context"
	"os"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

// schema4 is the schema of release 0.2, whose SQL functions made all writes.
func schema4(ctx context.Context, pool *pgxpool.Pool) error {
	db := stdlib.OpenDBFromPool(pool)
	defer db.Close()
	provider, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"), goose.WithTableName("dedup_outbox_migration"))
	if err == nil {
		_, err = provider.UpTo(ctx, 4)
	}
	return err
}

func TestSchema4MigratesWithItsMessages(t *testing.T) {
	t.Parallel()
	f := fixture{t, bed.Pool(t, schema4)}
	testbed.Exec(t, f.pool, `insert into dedup_outbox_agreement (partner, envelope, counter_digits, receipt_timeout)
		values ('a', 'x12', 9, '1h'), ('b', 'edifact', 9, '0'), ('unusable', 'x12', 8, '0')`)
	awaiting := f.store("a", x12Order("41"))
	const releasedRelay = `select dedup_outbox_record(array[id], array[attempts], '{sent}', '{""}', '{0}')::text from dedup_outbox_claim(null, '{}', 1, 1, '1h', 25)`
	require.Equal(t, "{}", testbed.Value[string](t, f.pool, releasedRelay))
	want := map[string]bool{}
	for _, m := range [][2]string{{"a", x12Order("")}, {"a", replace(x12Order("42"), "*A              *", "*A*")}, {"b", edifact}} {
		want[replace(m[1], "CONTROLNO", f.store(m[0], m[1]))] = true
	}
	require.ErrorIs(t, f.relay(outbox.RelayConfig{}, accept).Run(t.Context()), outbox.ErrNotMigrated)

	require.NoError(t, outbox.Migrate(t.Context(), f.pool))
	got := map[string]bool{}
	for _, d := range f.drain(nil) {
		got[string(d.Payload)] = true
	}
	require.Equal(t, want, got)
	f.ackFile(functionalAck("997", "41", "A"), outbox.AckApplied)
	require.Equal(t, "acked", f.verdict(awaiting))

	next := f.store("a", x12Order(""))
	require.Equal(t, "000000004", next)
	require.Equal(t, "{}", testbed.Value[string](t, f.pool, releasedRelay))
	f.expect(next, outbox.Sent, "")
}
