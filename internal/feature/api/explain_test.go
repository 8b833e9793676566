package api

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// noHistory knows no key.
type noHistory struct{ ledger.Querier }

func (noHistory) History(context.Context, *ledger.HistoryQuery) (*ledger.History, error) {
	return &ledger.History{}, nil
}

func (noHistory) Registrations(context.Context, *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	return &ledger.Registrations{}, nil
}

// TestExplain checks that the history is queried by ledger scope and canonical key.
func TestExplain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.get(t, "/v1/explain?scope=acme:as2&key=1@x")
	require.Equal(t, http.StatusOK, a.status, a.raw)
	q := b.ask.asked[len(b.ask.asked)-1].(*ledger.HistoryQuery)
	require.Equal(t, []any{"acme:shared", "hdr:1@x", ledger.MaxPage}, []any{q.Scope, q.Key, q.Limit})
	require.Equal(t, []any{"acme:shared", "hdr:1@x", true}, []any{a.body["scope"], a.body["key"], a.body["complete"]})
	require.Len(t, items(a), 3)
	require.Contains(t, first(a)["words"], "NEW: the ledger has no registration of this key in acme:shared before it; raw-ingest.as2/3/9223372036854775806")
	require.Contains(t, items(a)[1].(map[string]any)["words"], "DRIFT: the call gw/sqs/1")
	require.Contains(t, a.body["next"], "The next copy is")

	for _, query := range []string{"", "scope=acme:as2", "key=1@x", "place=raw/0/1&key=1@x", "place=raw", "place=api:x", "place=raw/0/1&since=x", "scope=acme:as2&key=1@x&since=2026-11-01T00:00:00Z"} {
		requireProblem(t, b.get(t, "/v1/explain?"+query), client.CodeQueryMalformed)
	}
	b.ask.fail = ledger.ErrTimeout
	requireProblem(t, b.get(t, "/v1/explain?scope=acme:as2&key=1@x"), client.CodeSearchTimeout)
	requireProblem(t, setup(t, func(c *Config) { c.Ask = noHistory{} }).get(t, "/v1/explain?scope=acme:as2&key=1@x"), client.CodeNotFound)
}

// TestExplainWindows: a rule is named only where it gives the window that the row has.
func TestExplainWindows(t *testing.T) {
	t.Parallel()
	set := setup(t).cfg.Flows.Set
	from := explain.WindowsOf(set)
	row := fakeFound()
	row.Scope, row.Flow = "acme:short", "short"
	row.ExpiresAt = row.FirstSeenAt.Add(30 * 24 * time.Hour)
	require.Equal(t, "built in", from(&row))
	row.ExpiresAt = row.FirstSeenAt.Add(time.Hour)
	require.Empty(t, from(&row), "the sender asked for less")
	require.Empty(t, from(&ledger.Found{}), "no flow")

	entry, err := rules.ParseEntry("{id: /id, window: 30d}")
	require.NoError(t, err)
	from = explain.WindowsOf(set.WithEntries(rules.Entries{row.Topic: entry}, setting.Place{Name: "dedup.yaml"}))
	row.ExpiresAt = row.FirstSeenAt.Add(entry.Window)
	require.Equal(t, "dedup.yaml", from(&row))
}

func TestARecordWithoutIDHasATimeline(t *testing.T) {
	t.Parallel()
	b := setup(t)
	key := ledger.UnkeyedKey(ledger.Origin{Ingress: ledger.IngressKafka, Offset: 7})
	for _, path := range []string{"/v1/history", "/v1/explain"} {
		require.Equal(t, key, b.get(t, path+"?scope=acme:as2&key="+key).body["key"], path)
	}
}
