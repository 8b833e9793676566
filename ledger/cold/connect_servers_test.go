package cold_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// The search pool makes its own connections read-only.
func TestSearchWithAURLThatAsksForWrites(t *testing.T) {
	t.Parallel()
	b := setup(t)
	u, err := url.Parse(b.url("dedup_app"))
	require.NoError(t, err)
	query := u.Query()
	query.Set("target_session_attrs", "read-write")
	u.RawQuery = query.Encode()
	_, err = b.open(cold.Config{URL: u.String()}).Gaps(t.Context(), &ledger.GapsQuery{Tenants: tenants{"*"}})
	require.NoError(t, err)
}
