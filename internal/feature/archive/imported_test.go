package archive

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestFileNameAndAccountsAreArchivedAndErased(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.sql(`update dedup_ledger set source_name = 'first.edi', accounts_hash = 'a1' where key = 'hdr:6';
		update dedup_sighting set source_name = 'later.edi', accounts_hash = 'a2' where row_key = 'hdr:6'`)
	f.run(RunOptions{})
	require.False(t, f.online(march))

	archived := func() (found []string) {
		q, _ := f.searcher().Querier(true)
		ever := ledger.Span{Since: time.Unix(0, 0)}

		rows, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, Key: "hdr:6", Span: ever})
		require.NoError(t, err)
		for _, row := range rows.Items {
			found = append(found, row.SourceName+" "+row.Accounts)
		}

		events, err := q.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: everyone, Key: "hdr:alias", Span: ever})
		require.NoError(t, err)
		for _, event := range events.Items {
			if event.RowKey == "hdr:6" {
				found = append(found, event.SourceName+" "+event.Accounts)
			}
		}
		return found
	}
	require.Equal(t, []string{"first.edi a1", "later.edi a2"}, archived())

	_, err := f.erase(false)
	require.NoError(t, err)
	require.Empty(t, archived())
}
