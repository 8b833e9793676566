package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// A record that is redelivered under new rules can be the duplicate of a later one.
func TestADuplicateBeforeItsOriginalCountsWhereverTheBatchEnds(t *testing.T) {
	t.Parallel()
	b, first := setup(t), ago(time.Minute)
	outputs := func(s *session, key string) (duplicate, original ledger.RecoveredOutput) {
		return s.learned(ledger.Drift, rec{offset: 0, key: key, payload: "b"}, first),
			s.learned(ledger.New, rec{offset: 1, key: key, payload: "a"}, first)
	}

	s := b.session(1, 0)
	duplicate, original := outputs(s, "one batch")
	s.learn(2, 0, duplicate, original)
	require.Equal(t, "1/1", b.counters("one batch"))

	s = b.session(1, 1)
	duplicate, original = outputs(s, "two batches")
	s.learn(1, 0, duplicate)
	s.learn(2, 0, original)
	require.Equal(t, "1/1", b.counters("two batches"))
}
