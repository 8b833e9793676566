//go:build long

package cold_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// Twenty windows of steady traffic on a virtual clock. Half of the keys recur in every window, a
// tenth of the records are resends, and purge_after is one window. A vacuum follows each sweep.
//
// It is not parallel: a long write transaction, even in another database, keeps PostgreSQL 15
// from reusing freed pages.
func TestTheLedgerLevelsOffUnderThePurge(t *testing.T) {
	const window, perWindow = 10 * time.Minute, 20_000
	b, now := setup(t), time.Now().Add(-21*window)
	s := b.session(1, 0)
	number := func(sql string) float64 {
		n, err := strconv.ParseFloat(b.one(sql), 64)
		require.NoError(t, err)
		return n
	}
	size := map[int]float64{}
	for w := 1; w <= 20; w++ {
		var registering time.Duration
		for first := 0; first < perWindow; first += ledger.MaxKafkaChunk {
			now = now.Add(window * ledger.MaxKafkaChunk / perWindow)
			b.setClock(now)
			records := make([]rec, ledger.MaxKafkaChunk)
			for i := range records {
				key := fmt.Sprint("order-", w*(i%2), "-", first+i-i%10/9*2)
				records[i] = rec{offset: s.d.Offset + int64(i), key: key, payload: fmt.Sprint(key, w), window: window, timed: true, time: now}
			}
			began := time.Now()
			s.w = s.d
			s.register(records...)
			registering += time.Since(began)
		}
		began := time.Now()
		b.purge(window, now)
		purging := time.Since(began)
		b.exec("vacuum dedup_ledger, dedup_sighting, dedup_pack")
		size[w] = number(`select sum(pg_total_relation_size(inhrelid)) from pg_inherits where inhparent in ('dedup_ledger'::regclass, 'dedup_sighting'::regclass, 'dedup_pack'::regclass)`)
		t.Logf("window %2d: %5.1f MB, %6.0f rows, %3d µs to register and %3d µs to purge a record", w, size[w]/1e6,
			number(`select count(*) from dedup_ledger`), registering.Microseconds()/perWindow, purging.Microseconds()/perWindow)
	}
	require.Equal(t, "t1:as2 NEW 360000, t1:as2 SEEN 40000", b.hours())
	require.Less(t, size[20], 1.15*size[10])
}
