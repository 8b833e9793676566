package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
)

func TestTenantsThatShareAScopeAreNamedOnce(t *testing.T) {
	t.Parallel()
	const (
		merged    = "raw-ingest.shop"
		separate  = "raw-ingest.orders"
		customers = "customers" // its record keys only look like scopes
	)
	c := config.Default()
	c.Topics.Scopes = map[string]string{merged: "default:shop", customers: "default:customers"}
	router, err := c.Router()
	require.NoError(t, err)
	set, err := c.Rules()
	require.NoError(t, err)

	m := MergedTenants{Config: c, Router: router, Rules: set}
	add := func(topic, recordKey string) string { return m.Add(&kgo.Record{Topic: topic, Key: []byte(recordKey)}) }

	require.Empty(t, add(merged, "acme:orders"))
	require.Empty(t, add(merged, "acme:refunds"), "one tenant's flows")
	require.Empty(t, add(merged, "no scope"))
	require.Regexp(t, merged+".*acme and beta", add(merged, "beta:orders"), "the second tenant warns")
	require.Empty(t, add(merged, "gamma:orders"), "once for a topic")

	for _, topic := range []string{separate, customers} {
		require.Empty(t, add(topic, "acme:orders"))
		require.Empty(t, add(topic, "beta:orders"), topic)
	}
}
