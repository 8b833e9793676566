package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// TestNoParameterIsIgnored rejects parameters that would widen a search if ignored.
func TestNoParameterIsIgnored(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for query, says := range map[string]string{
		"tenant=": "query.tenant: must not be empty", "until": "query.until: must not be empty", "tenant=acme&tenant=beta": "given twice",
		"tenant=%zz": "not URL-encoded", "tenant=acme;flow=as2": "not URL-encoded",
		"tenant=acme&flow=beta:as2": "query.flow: names another tenant",
	} {
		a := b.get(t, "/v1/hours?"+query)
		requireProblem(t, a, client.CodeQueryMalformed)
		require.Contains(t, a.body["detail"], says)
	}
	require.Equal(t, http.StatusOK, b.get(t, "/v1/hours?cursor=&since=0001-01-01T00:00:00Z").status)
}
