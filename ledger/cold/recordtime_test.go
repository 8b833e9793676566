package cold_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestRecordTimeIsStoredOrUnknown(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	millis := []int64{0, 1_700_000_000_123, 253402300799_999, 253402300800_000, -1, math.MaxInt64, math.MinInt64}
	const want = "0 1700000000123 253402300799999 ? ? ? ?"
	stored := func(table, where string) string {
		return b.one(`select string_agg(coalesce((extract(epoch from record_time) * 1000)::bigint::text, '?'), ' ' order by origin_offset) from ` + table + ` where ` + where)
	}
	var records []rec
	for _, kind := range []rec{{key: "k"}, {key: "k"}, {reason: "key.missing"}} {
		for i, ms := range millis {
			r := kind
			if r.offset, r.time = int64(len(records)), time.UnixMilli(ms); r.key != "" {
				r.key += string(rune('a' + i))
				r.aliases = []string{"alias-" + r.key}
			}
			records = append(records, r)
		}
	}
	a := s.register(records...)
	recovering := b.session(1, 1)
	var outputs []ledger.RecoveredOutput
	for i, r := range records {
		r.scope = "t2:as2"
		outputs = append(outputs, recovering.recovered([]ledger.Verdict{ledger.New, ledger.Seen, ledger.Invalid}[i/len(millis)], r, r.reason, a.Now))
	}
	recovering.learn(int64(len(records)), 0, outputs...)
	for _, of := range []string{"origin_partition = 0 and ", "origin_partition = 1 and "} {
		require.Equal(t, want, stored("dedup_ledger", of+"alias_of is null"))
		require.Equal(t, want, stored("dedup_ledger", of+"alias_of is not null"))
		require.Equal(t, want, stored("dedup_event", of+"status = 'SEEN'"))
		require.Equal(t, want, stored("dedup_sighting", of+"status = 'INVALID'"))
	}
	require.Equal(t, "true", b.one(`select bool_and(first_seen_at = $1 and expires_at = $1 + interval '1 hour') from dedup_ledger`, a.Now))

	for _, r := range records[:len(millis)] {
		reg := s.registration(r)
		require.NoError(t, b.l.Reject(t.Context(), s.claim, &reg, "output.rejected"))
	}
	require.Equal(t, want, stored("dedup_sighting", "reason = 'output.rejected'"))
}
