package cold_test

import (
	"fmt"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/ledger/cold"
)

// The releases $1 to $2, whose IDs and hashes are their numbers. Only the first is still queued.
const manyReleasesSQL = `
insert into dedup_resend (id, state, doc)
select lpad(to_hex(i), 32, '0')::uuid, case i when 1 then 'queued' else 'sent' end,
       jsonb_build_object('kind', 'release', 'scope', 't1:as2', 'key', i::text, 'sha256', lpad(to_hex(i), 64, '0'))
from generate_series($1::integer, $2) i`

func TestASnapshotIgnoresOtherResends(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.withoutAutovacuum()
	q := state.Query{Pending: true, Resends: []uuid.UUID{{15: 2}}, Hashes: []string{fmt.Sprintf("%064x", 3)}}
	snapshot := func() {
		snap, err := cold.ActionStore{Ledger: b.l}.Snapshot(t.Context(), q)
		require.NoError(t, err)
		require.Len(t, snap.Resends, 3)
	}

	b.exec(manyReleasesSQL, 1, 10)
	b.exec("analyze dedup_resend")
	few := b.pagesRead(snapshot)

	b.exec(manyReleasesSQL, 11, 20_000)
	many := b.pagesRead(snapshot)
	t.Logf("pages with 10 resends: %d; with 20,000: %d", few, many)
	require.Positive(t, few)
	require.Less(t, many, few+20, "only the indexes are deeper")
}
