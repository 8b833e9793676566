package cold_test

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// One registration, spelled in SQL, so that it can stand in a transaction whose
// statistics are then read.
const registerOne = `select dedup_register(1::smallint, 100, array[$1], null, array[$4::integer],
	array[($2::uuid, 0, $3::uuid, 0, 0, 0, 0, 1, 0, 0, 0, 0, '{}')::dedup_advance], array[($1, 1, 0)::dedup_total],
	array[jsonb_populate_record(null::dedup_line, jsonb_build_object(
		'nth', 1, 'line', 1, 'head', 1, 'scope_nth', 1, 'h', 0, 'bytes', 0, 'offset', 0, 'seconds', $4, 'epoch', 0, 'partition', 0,
		'topic', $2, 'account', $1, 'scope', $1, 'key', 'k', 'payload', sha256('a'), 'mode', 'raw',
		'record_clock', false, 'observed', false, 'hash_revised', false, 'on_drift', 'review'))],
	null, true, false, null)`

// A lookup probes the months that the windows of its scopes reach, but not the empty
// months ahead: counted by what PostgreSQL did, not by what it planned.
func TestTheLookBackTouchesOnlyItsMonths(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 15 {
		b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') + interval '14 days' - make_interval(months => $1))`, i)
	}
	b.session(1, 0)
	now := time.Now().UTC()
	b.setClock(now)
	for _, days := range []int{1, 30, 62, 63, 400} {
		from := now.AddDate(0, 0, -days).Add(-time.Hour)
		want := b.one(`select string_agg(c, ' ' order by c) from (select inhrelid::regclass::text c from pg_inherits where inhparent = 'dedup_ledger'::regclass) x
			where c between $1 and $2`, "dedup_ledger_"+from.Format("2006_01"), "dedup_ledger_"+now.Format("2006_01"))
		require.Equal(t, want, b.probed(days), "%d days", days)
	}
}

func TestRowsInAFutureMonthAreFound(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	now := time.Now().UTC()
	for i, months := range []time.Month{1, 3} {
		offset := int64(2 * i)
		b.exec("truncate dedup_ledger")
		b.setClock(time.Date(now.Year(), now.Month()+months, 1, 0, 0, 0, 0, time.UTC))
		require.Equal(t, []string{"NEW"}, s.run(rec{offset: offset, key: "k", payload: "a"}))
		b.setClock(now)
		require.Equal(t, []string{"SEEN"}, s.run(rec{offset: offset + 1, key: "k", payload: "a"}))
		require.Equal(t, "1", b.one("select retry_count from dedup_ledger"))
	}
}

// The lookup reads a chunk's digests in slices. A key at the edge of one must not be missed.
func TestEveryStoredKeyOfALongChunkIsFound(t *testing.T) {
	t.Parallel()
	s := setup(t).session(1, 0)
	const keys = 1001
	var offset int64
	register := func(step int) []string {
		var chunk []rec
		for i := 0; i < keys; i += step {
			chunk = append(chunk, rec{offset: offset, key: strconv.Itoa(i), payload: "a"})
			offset++
		}
		return s.run(chunk...)
	}
	require.Equal(t, slices.Repeat([]string{"NEW"}, keys/2+1), register(2))
	require.Equal(t, slices.Repeat([]string{"SEEN", "NEW"}, keys)[:keys], register(1))
	require.Equal(t, slices.Repeat([]string{"SEEN"}, keys), register(1))
}

// probed are the months in which an index was asked, in a transaction that is
// taken back.
func (b *bundle) probed(days int) string {
	b.Helper()
	conn, err := pgx.Connect(b.Context(), b.url(""))
	require.NoError(b, err)
	defer func() { _ = conn.Close(context.WithoutCancel(b.Context())) }()
	tx, err := conn.Begin(b.Context())
	require.NoError(b, err)
	_, err = tx.Exec(b.Context(), registerOne, "t1:as2", uuid.UUID(ledger.TopicID{1}), b.one(`select claim from dedup_position`), days*86400)
	require.NoError(b, err)
	var months string
	require.NoError(b, tx.QueryRow(b.Context(), `select string_agg(relname::text, ' ' order by relname)
		from pg_stat_xact_user_tables where relname like 'dedup_ledger_%' and idx_scan > 0`).Scan(&months))
	require.NoError(b, tx.Rollback(b.Context()))
	return months
}
