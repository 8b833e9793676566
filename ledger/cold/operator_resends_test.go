package cold_test

import (
	"strconv"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// A bulk release fills the queue after its first record has had the statements planned.
func TestAReleaseDoesNotReadTheQueue(t *testing.T) {
	t.Parallel()
	const queued = 500
	b := setup(t)
	b.exec(`alter table dedup_resend set (autovacuum_enabled = off)`) // a vacuum's scans would be counted
	b.exec(`vacuum analyze dedup_resend`)                             // as when nothing has been queued for a while
	s := b.session(1, 0)
	records := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2")
	s.run(records...)
	release := s.releaseOf(records[1], "")
	others := make([]state.Resend, queued)
	for i := range others {
		others[i] = state.Resend{ID: uuid.New(), Kind: state.KindRelease, Scope: release.Scope, Key: strconv.Itoa(i)}
	}

	b.rowsRead(func() { // which waits for the servers' counts
		store := cold.ActionStore{Ledger: b.l}
		_, err := store.Held(t.Context(), release, state.StepLook)
		require.NoError(t, err)
		require.NoError(t, store.Enqueue(t.Context(), others))
		require.Empty(t, b.claim(release))
	})

	read, err := strconv.Atoi(b.one(`select sum(pg_stat_get_tuples_returned(oid)) from pg_class where relname like 'dedup_resend%'`))
	require.NoError(t, err)
	require.Positive(t, read)
	require.Less(t, read, queued/10)
}

func TestAReleaseIsToldWhichDeliveryIsTheLastToCompare(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(interchanges(ledger.DriftPass, 0, "1/A=1 2/A=2")...)
	held := interchanges(ledger.DriftReview, 2, "1/A=3")
	s.run(held...)
	release := s.releaseOf(held[0], "")
	release.Document.Mode = "another"
	release.Document.Compared = map[string]*bool{}

	var last []bool
	for {
		answer, err := cold.ActionStore{Ledger: b.l}.Held(t.Context(), release, state.StepLook)
		require.NoError(t, err)
		if answer.Compare == nil {
			break
		}
		last = append(last, answer.Compare.Last)
		release.Document.Compared[answer.Compare.SHA256] = new(false)
	}
	require.Equal(t, []bool{false, true}, last)
}
