package rules_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestSpellingsOfAnID(t *testing.T) {
	t.Parallel()
	for written, stored := range map[string]string{
		"Dedup-Key":                   "dedup-key",
		" /shop , /no ":               "/shop,/no",
		"/order number":               "/order number",
		"Header: Message-ID,header:b": "header:Message-ID,header:b",
		"dedup-key,/id":               "dedup-key or /id",
		"dedup-key OR content":        "dedup-key or content",
		"CloudEvents":                 "cloudevents",
		"record-key,header:a,/b,/c":   "/b,/c,header:a,record-key",
		"record-key,dedup-key":        "dedup-key,record-key",
		"dedup-key,/id,Record-Key":    "dedup-key or /id,record-key",
		"record-key":                  "record-key",
	} {
		id, err := rules.ParseID(written)
		require.NoError(t, err, written)
		require.Equal(t, stored, id.String())

		again, err := rules.ParseID(stored)
		require.NoError(t, err)
		require.Equal(t, id, again)
	}
}

func TestMistakesInAnID(t *testing.T) {
	t.Parallel()
	for written, advice := range map[string]string{
		"":                        "write dedup-key",
		"$.order.id":              "/order/id",
		"/":                       "content",
		"header:":                 "name the header",
		"/a,":                     "write dedup-key",
		"/a,/a":                   "twice",
		"dedup-key or dedup-key":  "twice",
		"/a /b":                   "comma",
		"/a or /b":                "only dedup-key",
		"/a or dedup-key":         "only dedup-key",
		"/a,dedup-key":            "only dedup-key",
		"content,header:b":        "only several pointers",
		"content,content":         "only several pointers",
		"record-key,record-key":   "twice",
		"dedup-key or record-key": "dedup-key,record-key",
		"cloudevents,record-key":  "leave it out",
		"/a~2":                    "~",
	} {
		_, err := rules.ParseID(written)
		require.ErrorContains(t, err, advice, written)
	}
}

// listedSet returns a hub whose topic orders has an entry.
func listedSet(t *testing.T, entry string, own ...rules.Rule) *rules.Set {
	t.Helper()
	e, err := rules.ParseEntry(entry)
	require.NoError(t, err)
	set, err := rules.Preset{Hub: true, Channels: []string{"as2"}, Splits: true}.New(own, true)
	require.NoError(t, err)

	return set.WithEntries(rules.Entries{"orders": e}, setting.Place{Name: "test"})
}

func written[T any](value T) rules.Setting[T] { return rules.Setting[T]{Value: value, Set: true} }

func keyOn(set *rules.Set, topic, value string, headers map[string]string) ledger.Keyed {
	header := func(name string, back int) ([]byte, bool) {
		text, found := headers[name]
		return []byte(text), found && back == 0
	}
	return rules.NewKeyer(set).OnTopic(topic).Key(topics.Scope{Tenant: "acme", Flow: "as2"}, []byte(value), header)
}

const listedInvoice = "UNB+UNOC:3+A:14+B:14+261102:0930+1'UNH+1+INVOIC:D:96A:UN'BGM+380+7+9'DTM+137:20261102:102'UNT+4+1'UNZ+1+1'"

func TestAnEntryChoosesTheKey(t *testing.T) {
	t.Parallel()
	const event = `{"specversion":"1.0","source":"s","id":"m-1","type":"t","no":7}`
	both := map[string]string{"dedup-key": "k-1", "message-id": "h-1"}
	keyed := map[string]string{"dedup-key": "k-1", ":record-key": "r/1"}

	for _, c := range []struct {
		entry, value string
		headers      map[string]string
		key, code    string
	}{
		{entry: "dedup-key", value: event, headers: both, key: "hdr:k-1"},
		{entry: "dedup-key", value: listedInvoice, headers: both, key: "hdr:k-1"},
		{entry: "dedup-key", value: event, code: "key.not_found"},
		{entry: "dedup-key", value: listedInvoice, code: "key.not_found"},
		{entry: "/id", value: event, headers: both, key: "json:m-1"},
		{entry: "/id,/no", value: event, key: "json:m-1/7"},
		{entry: "/other", value: event, headers: both, code: "json.pointer_not_found"},
		{entry: "header:message-id", value: event, headers: both, key: "headers:h-1"},
		{entry: "cloudevents", value: event, headers: map[string]string{"content-type": "application/cloudevents+json"}, key: "ce:s/m-1"},
		{entry: "dedup-key or /id", value: event, headers: both, key: "hdr:k-1"},
		{entry: "dedup-key or /id", value: event, key: "json:m-1"},
		{entry: "/id,header:message-id", value: event, headers: both, key: "json:h-1/m-1"},
		{entry: "/id,header:other", value: event, headers: both, code: "headers.missing"},
		{entry: "/id,record-key", value: event, headers: keyed, key: "json:r%2F1/m-1"},
		{entry: "/id,record-key", value: event, key: "json:m-1"},
		{entry: "dedup-key,record-key", value: event, headers: keyed, key: "headers:r%2F1/k-1"},
		{entry: "dedup-key,record-key", value: event, headers: both, key: "hdr:k-1"},
		{entry: "/a/1/b,/c/d", value: `{"a":[0,{"b":1}],"c":{"x":{"d":3},"\u0064":2}}`, key: "json:1/2"},
		{entry: "/c/d", value: `{"c":{"d":1,"d":2}}`, code: "json.duplicate_member"},
	} {
		keyed := keyOn(listedSet(t, c.entry), "orders", c.value, c.headers)
		require.Equal(t, c.code, keyed.Code, c.entry)
		require.Equal(t, c.key, keyed.Key.Key, c.entry)
		require.Empty(t, keyed.Aliases)
		require.Nil(t, keyed.Previous)
	}
}

func TestAnEntryLeavesTheOtherSettingsToTheFlow(t *testing.T) {
	t.Parallel()
	set := listedSet(t, "/id", rules.Rule{
		Match: written("acme:*"), Extractors: written([]string{"json"}), JSONPointers: written([]string{"/no"}), RecordKey: written(true),
		Aliases: written([]string{"content"}), Window: written(setting.Day), Namespace: written("shop"), OnMissingKey: written("pass"),
	})

	keyed := keyOn(set, "orders", `{"id":"m-1","no":7}`, nil)
	require.Equal(t, ledger.Key{Scope: "acme:shop", Key: "json:m-1", Window: setting.Day}, keyed.Key)
	require.Empty(t, keyed.Aliases)
	require.True(t, keyOn(set, "orders", `{"no":7}`, nil).Unkeyed)
}

func TestAnEntryCoversAMirrorAndNoOtherTopic(t *testing.T) {
	t.Parallel()
	set := listedSet(t, "/id")

	for topic, scheme := range map[string]string{
		"orders": "json:", "dr.orders": "json:", "a.dr.orders": "json:", "reorders": "file:", "orders.eu": "file:", "": "file:",
	} {
		require.Regexp(t, "^"+scheme, keyOn(set, topic, `{"id":1}`, nil).Key.Key, topic)
	}
}

// Recovery knows only an output's flow and key, and a producer can name a document in dedup-key.
func TestAListedTopicSharesNothingWithDocuments(t *testing.T) {
	t.Parallel()
	set := listedSet(t, "dedup-key")
	document := keyOn(set, "edi", listedInvoice, nil).Key
	require.Equal(t, "acme:_documents", document.Scope)

	listed := keyOn(set, "orders", "x", map[string]string{"dedup-key": document.Key}).Key
	require.Equal(t, "acme:as2", listed.Scope)
	require.Equal(t, listed.Scope, rules.NewKeyer(set).OnTopic("orders").LedgerScope(topics.Scope{Tenant: "acme", Flow: "as2"}, listed.Key))
}

func TestABareIDGetsTheKeyOfItsRecord(t *testing.T) {
	t.Parallel()
	const id = "a/b ü"

	for _, entry := range []string{"/id", "header:id", "dedup-key"} {
		set := listedSet(t, entry)
		bare, _ := set.Version().FullExplicit([]byte(id))
		flow, _ := set.FlowOn("orders", "acme:as2")

		record := keyOn(set, "orders", `{"id":"`+id+`"}`, map[string]string{"id": id, "dedup-key": id})
		require.Equal(t, record.Key, flow.Imported(flow.WithScheme(bare)), entry)
	}
}
