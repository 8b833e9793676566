package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func TestEachKindOfIDIsCalledMissing(t *testing.T) {
	t.Parallel()
	noHeaders := func(string, int) ([]byte, bool) { return nil, false }
	for _, c := range []struct {
		id, value string
		missing   bool
	}{
		{"dedup-key", `{}`, true},
		{"header:event-id", `{}`, true},
		{"{id: record-key, tenant: none}", `{}`, true},
		{"/id", `{}`, true},
		{"/id", `{"id":""}`, true},
		{"/id", `{"id":{"n":1}}`, true},
		{"/id", ``, true},
		{"/id,header:type", `{"id":1}`, true},
		{"dedup-key or /id", `{}`, true},
		{"cloudevents", `{}`, true},
		{"{id: debezium, tenant: none}", `{"city":"Rome"}`, true},
		{"/id", `{"id":1`, false},
	} {
		entry, err := rules.ParseEntry(c.id)
		require.NoError(t, err, c)
		set, err := rules.New(nil, true)
		require.NoError(t, err)
		keyer := rules.NewKeyer(set.WithEntries(rules.Entries{"shop": entry}, setting.Place{})).OnTopic("shop")

		keyed := keyer.Key(topics.Scope{Tenant: "acme", Flow: "shop"}, []byte(c.value), noHeaders)
		require.NotEmpty(t, keyed.Code, c)
		require.Equal(t, c.missing, lacksID(keyed.Code), "%v: %s", c, keyed.Code)
	}
}
