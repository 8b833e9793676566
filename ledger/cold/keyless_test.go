package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestAHeldTombstoneIsOnlyCounted(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	for range 2 { // the second is a redelivery
		s = s.take()
		s.register(rec{offset: 0, key: "k"}, rec{offset: 1, reason: ledger.ReasonHeldTombstone})
	}
	s.seq, s.d = s.learn(3, 0, s.learned(ledger.Seen, rec{offset: 2, reason: ledger.ReasonHeldTombstone}, time.Time{}))
	require.Equal(t, "t1:as2 NEW 1, t1:as2 SEEN 2", b.hours())
	require.Equal(t, "0", b.one(`select count(*)::text from dedup_event`))
}

// The filter crashed before the commit, and came back with on_missing_key: pass.
func TestAnUnkeyedRedeliveryLeavesNoDeadLetterToRedrive(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.register(rec{offset: 0, reason: "json.pointer_not_found"}, rec{offset: 1, reason: "json.not_json"})
	for range 2 {
		s = s.take()
		s.register(rec{offset: 0, key: "unkeyed:0"}, rec{offset: 1, reason: "json.not_json"})
	}
	require.Equal(t, "t1:as2 INVALID 1, t1:as2 NEW 1", b.hours())
	require.Equal(t, "json.not_json", b.one(`select string_agg(reason, ' ') from dedup_sighting`))
}
