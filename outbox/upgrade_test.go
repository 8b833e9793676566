package outbox_test

import (
	"context"
	"os"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/deadlock"
	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

// schemaUpTo creates the schema of a release, whose SQL functions made all writes.
func schemaUpTo(version int64) func(context.Context, *pgxpool.Pool) error {
	return func(ctx context.Context, pool *pgxpool.Pool) error {
		db := stdlib.OpenDBFromPool(pool)
		defer db.Close()
		provider, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"), goose.WithTableName("dedup_outbox_migration"))
		if err == nil {
			_, err = provider.UpTo(ctx, version)
		}
		return err
	}
}

func TestSchema4MigratesWithItsMessages(t *testing.T) {
	t.Parallel()
	f := fixture{t, bed.Pool(t, schemaUpTo(4))}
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

// Migration 5 locks the agreements and then the messages. A running relay does the reverse.
func TestAMigrationIsRepeatedAfterADeadlock(t *testing.T) {
	t.Parallel()
	pool := bed.Pool(t, schemaUpTo(4))
	schema := testbed.Value[string](t, pool, "select current_schema()::text")
	require.NoError(t, deadlock.With(t, bed.AdminURL(), schema+".dedup_outbox_agreement", schema+".dedup_outbox", func() error {
		return outbox.Migrate(t.Context(), pool)
	}))
	require.NoError(t, outbox.SetAgreement(t.Context(), pool, outbox.Agreement{Partner: "a", Envelope: outbox.EDIFACT}))
}

func TestSchema10MigratesWithPendingAndRejectedMessages(t *testing.T) {
	t.Parallel()
	f := fixture{t, bed.Pool(t, schemaUpTo(10))}
	testbed.Exec(t, f.pool, `insert into dedup_outbox_agreement (partner, envelope, key_format, receipt_timeout, url)
		values ('a', 'x12', '', '1h', ''), ('as4', 'as4', '{uuid}@a', '0', 'http://127.0.0.1/')`)
	releasedRelay := func(status, code string) {
		testbed.Exec(t, f.pool, `select dedup_outbox_record(array[id], array[attempt], array[$1::text], array[$2::text], '{1h}')
			from dedup_outbox_lease('{a}', '{}', '{}', '{}', 1, 1, '1h', 25)`, status, code)
	}
	keys := map[string]string{}
	for _, m := range [][3]string{{"fault", "rejected", "mdn.unexpected-processing-error"}, {"abandoned", "dead", "http.400"}, {"failed", "pending", "http.409"}, {"late", "sent", ""}} {
		keys[m[0]] = f.store("a", x12Order(""))
		releasedRelay(m[1], m[2])
	}
	f.ack(keys["abandoned"], "abandoned")
	keys["new"] = f.store("a", x12Order(""))
	f.store("as4", as4)
	const stored = `select jsonb_agg(to_jsonb(o) - 'dismissed_attempts' - 'was_rejected' order by id)::text from dedup_outbox o`
	before := testbed.Value[string](t, f.pool, stored)
	require.ErrorIs(t, f.relay(outbox.RelayConfig{}, accept).Run(t.Context()), outbox.ErrNotMigrated)

	require.NoError(t, outbox.Migrate(t.Context(), f.pool))
	require.Equal(t, before, testbed.Value[string](t, f.pool, stored))
	require.Equal(t, 1, f.rejectedGauge())
	releasedRelay("sent", "")
	f.expect(keys["new"], outbox.Sent, "")
	f.elapse(100)
	require.Equal(t, 1, f.purge(), "only the abandoned message")
	require.Len(t, f.drain(nil), 3, "no rejected message is resent unasked")
	f.ackFile(ta1(keys["late"], "R*025"), outbox.AckApplied)
	require.Equal(t, "acked", f.verdict(keys["late"]))
	n, err := outbox.RetryRejected(t.Context(), f.pool, outbox.Rejections{Partner: "a"})
	require.NoError(t, err)
	require.EqualValues(t, 1, n)
	require.Equal(t, keys["fault"], f.drain(nil)[0].Key)
	require.Equal(t, "000000006", f.store("a", x12Order("")))

	// An as4 agreement that would be refused today is still served, and can be paused.
	require.NoError(t, f.relay(outbox.RelayConfig{Routed: true}, func(context.Context, *outbox.Delivery) error {
		return &outbox.SendError{Code: "http.503", Pause: true}
	}).Drain(t.Context()))
	require.Equal(t, 1, testbed.Value[int](t, f.pool, "select failures from dedup_outbox_agreement where partner = 'as4'"))
}
