package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// The planner's estimates are wrong for a small table, and missing right after a bulk release.
func TestAListOfEventsReadsNoReleaseOfAnotherPayload(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		releases int
		analyzed bool
	}{"few": {30, true}, "many without statistics": {2000, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.fillTenants(20, 0)
			b.exec(`insert into dedup_resend (id, state, reviewed, doc)
				select gen_random_uuid(), 'sent', true,
				       jsonb_build_object('kind', 'release', 'scope', 't1:as2', 'key', i, 'rowKey', i, 'sha256', md5(i::text))
				from generate_series(1, $1::integer) i`, c.releases)
			if c.analyzed {
				b.exec(`vacuum analyze dedup_resend`)
			}

			read := b.fetchedFrom("dedup_resend", func() {
				page, err := b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: tenants{"*"}, Limit: 50})
				require.NoError(t, err)
				require.Len(t, page.Items, 50)
			})
			require.Zero(t, read)
		})
	}
}
