package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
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

func TestAMissingIDIsNamedByItsPlace(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]struct{ place, advice string }{
		"/id":                          {"/id", "dedup-key"},
		"cloudevents":                  {"the headers ce_id, ce_source", "--id /source,/id"},
		"{id: debezium, tenant: none}": {"the record key, and in op and source", "flattens"},
		"dedup-key or content":         {"dedup-key or the whole value", "with a value"},
	} {
		entry, err := rules.ParseEntry(id)
		require.NoError(t, err)
		set, err := rules.New(nil, true)
		require.NoError(t, err)
		s := &server{}
		s.cfg = setup(t).cfg
		s.cfg.Flows.Set = set.WithEntries(rules.Entries{"shop": entry}, setting.Place{})
		s.cfg.Actions = nil
		x := ledger.RecordEvent{Topic: "shop", Verdict: ledger.Invalid, Reason: topics.CodeKeyNotFound}
		x.Origin.Ingress = ledger.IngressKafka

		require.Contains(t, s.missingIDs(x)[0], "shop now expects it in "+want.place)
		require.Contains(t, s.nextStep(t.Context(), &x).Advice, want.advice)
	}
}
