package config_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func explainText(t *testing.T, text string, environ ...string) (*config.Effective, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	e, _, err := config.Explain(file, environ)
	return e, err
}

func TestIDsKeepTheirCommas(t *testing.T) {
	t.Parallel()
	want := map[string]string{"raw-ingest.a": "/shop,/no=1", "raw-ingest.b": "header:a,header:b", "raw-ingest.c": "dedup-key,content"}

	e, err := explainText(t, "", "DEDUP_TOPICS_IDS=raw-ingest.a=/shop,/no=1, raw-ingest.b=header:a,header:b,raw-ingest.c=dedup-key,content")
	require.NoError(t, err)
	require.Equal(t, want, e.Config.Topics.IDs)

	var shown bytes.Buffer
	require.NoError(t, e.WriteYAML(&shown))
	e, err = explainText(t, shown.String())
	require.NoError(t, err)
	require.Equal(t, want, e.Config.Topics.IDs)

	const long = `{id: "/shop,/no", tenant: header:T, window: 9d}`
	e, err = explainText(t, "topics: {ids: {a: {window: 216h, tenant: 'Header: T', id: [/shop, /no]}}}")
	require.NoError(t, err)
	require.Equal(t, long, e.Config.Topics.IDs["a"])
	e, err = explainText(t, "", "DEDUP_TOPICS_IDS=a="+long+`,b={"id":"/a","tenant":"none"},raw-ingest.c=/id`)
	require.NoError(t, err)
	require.Equal(t, long, e.Set.Entries()["a"].String())
	require.Len(t, e.Set.Entries(), 3)

	e, err = explainText(t, "topics: {ids: {raw-ingest.a: [/shop, /no]}}")
	require.NoError(t, err)
	require.Equal(t, "/shop,/no", e.Config.Topics.IDs["raw-ingest.a"])
}

func TestEntriesThatAreRefused(t *testing.T) {
	t.Parallel()
	for topics, why := range map[string]string{
		"{ids: {orders: /id}}":                                                    "not filtered",
		"{raw: '^raw-ingest\\.([^.]+)$', ids: {orders: /id}}":                     "not filtered",
		"{ids: {'raw-ingest.*': /id}}":                                            "no pattern",
		"{ids: {orders: /id}, scopes: {orders: 'shop:orders'}}":                   "fixed scope shop:orders",
		"{ids: {raw-ingest.a: /id}, scope_from: [topic]}":                         "fixed scope",
		"{ids: {raw-ingest.a: messageId}}":                                        "/messageId",
		"{ids: {raw-ingest.a: }}":                                                 "write dedup-key",
		"{ids: {a: {tenant: none}}}":                                              "id is missing",
		"{ids: {a: {id: /a, tenant: acme}}}":                                      "topics.ids.a.tenant",
		"{ids: {a: {id: /a, tenant: 'header:dedup-scope'}}}":                      "reserved",
		"{ids: {a: {id: /a, tenant: /a}}}":                                        "same place",
		"{ids: {a: {id: /a,/b, tenant: none}}}":                                   "quote",
		"{ids: {a: {id: /a, tenant: none, into: b}}}":                             "unknown key",
		"{ids: {a: {id: /a, tenant: none, window: 5}}}":                           "topics.ids.a.window",
		"{ids: {a: {id: /a, tenant: none, window_clock: wall}}}":                  "ledger or record",
		"{ids: {a: {id: /a, tenant: none, flow: _documents}}}":                    "topics.ids.a.flow",
		"{ids: {a: {id: debezium, tenant: /t}}}":                                  "tenant: none",
		"{ids: {raw-ingest.a: record-key}}":                                       "needs tenant",
		"{ids: {raw-ingest.a: {id: /a, flow: b}}}":                                "flow needs tenant",
		"{ids: {clean.a: {id: /a, tenant: none}}}":                                "own output",
		"{ids: {a: {id: /a, tenant: none, clean: raw-ingest.b}}}":                 "is a raw",
		"{ids: {a: {id: /a, tenant: none, clean: duplicates}}}":                   "is a raw",
		"{ids: {a: {id: /a, tenant: none, clean: b}, b: {id: /a, tenant: none}}}": "is a raw",
		"{raw: '^dr\\.(a)$', ids: {a: {id: /a, tenant: none}}}":                   "write dr.a: {id: /a, tenant: none, flow: a}",
		"{ids: {raw-ingest.a: /shop,/no}}":                                        "quote",
		"{ids: {raw-ingest.a: /id, raw-ingest.a: /no}}":                           "twice",
		"{ids: [raw-ingest.a]}":                                                   "write a map",
	} {
		_, err := explainText(t, "topics: "+topics)
		require.ErrorContains(t, err, "topics.ids", topics)
		require.ErrorContains(t, err, why, topics)
	}
}

func TestEachTopicHasALine(t *testing.T) {
	t.Parallel()
	e, err := explainText(t, `
preset: hub
topics:
  raw: '^dr\.raw-ingest\.(.+)$'
  ids: {raw-ingest.shop: /messageId}
  scopes: {doors: "site:doors"}
flows: [{match: "site:doors", extractors: [headers], key_headers: [event-id], aliases: []}]`)
	require.NoError(t, err)

	lines := e.Config.TopicLines(e.Set, "dr.raw-ingest.edi", "unrelated")
	require.Equal(t, []config.TopicLine{
		{Topic: "doors", ID: "header:event-id", Compared: "site:doors", Clean: "clean.doors"},
		{Topic: "dr.raw-ingest.edi", ID: lines[1].ID, Compared: lines[1].Compared, Clean: "clean.edi"},
		{Topic: "dr.raw-ingest.shop", Listed: true, ID: "/messageId", Compared: "each tenant:flow", Clean: "clean.shop"},
	}, lines)
	require.Contains(t, lines[1].ID, "document")
	require.Contains(t, lines[1].Compared, "channels")
}
