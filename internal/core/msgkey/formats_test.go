package msgkey_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// keysByScheme extracts the keys of the test vectors and of formatCases.
func keysByScheme(t *testing.T) map[string][]msgkey.Found {
	t.Helper()
	keys := map[string][]msgkey.Found{}
	add := func(o msgkey.Options, extractor string, m *msgkey.Message) {
		chain, err := o.NewChain(extractor)
		require.NoError(t, err)
		if found, code := chain.Extract(m); code == "" && found.Extractor != msgkey.Header {
			scheme, _, _ := strings.Cut(found.Key, ":")
			keys[scheme] = append(keys[scheme], found)
		}
	}
	for _, v := range readVectors(t) {
		add(v.options(t), v.extractor(), v.message(t))
		shared := v.options(t)
		shared.SharedInvoices = true
		add(shared, v.extractor(), v.message(t))
	}
	latest := msgkey.Options{Version: msgkey.CurrentVersion(), XMLPaths: []string{"/PO/No"}}
	for _, c := range formatCases() {
		add(latest, msgkey.Auto, &msgkey.Message{Value: []byte(c.value)})
	}
	add(latest, msgkey.Content, &msgkey.Message{Value: []byte("any")})
	record := message(nil, map[string]string{msgkey.HeaderRecordKey: "k", "id": "1"})
	add(msgkey.Options{}, msgkey.RecordKey, record)
	add(msgkey.Options{}, msgkey.Debezium, &msgkey.Message{Value: []byte(rowChange), Header: record.Header})
	add(msgkey.Options{KeyHeaders: []string{"id"}}, msgkey.Headers, record)
	for _, c := range version3Cases() {
		add(msgkey.Options{Version: msgkey.Version3}, msgkey.Auto, &msgkey.Message{Value: []byte(c.value)})
	}
	for _, c := range documentKeyCases() {
		add(msgkey.Options{}, msgkey.Document, &msgkey.Message{Value: []byte(c.value)})
	}
	return keys
}

func TestEveryEntryDescribesItsKeys(t *testing.T) {
	t.Parallel()
	keys := keysByScheme(t)
	require.ElementsMatch(t, append(msgkey.Names(), "inv"), append(slices.Collect(maps.Keys(keys)), msgkey.Header, msgkey.Auto),
		"every format needs a sample in formatCases")
	for scheme, all := range keys {
		for _, found := range all {
			require.True(t, msgkey.Extractable(found.Key), "shape of %s", found.Key)
			require.Equal(t, found.KeyWithDate() != found.Key, msgkey.SupportsDate(scheme), "date of %s", found.Key)
			require.NotEqual(t, found.Key, msgkey.Sender(found.Key), "the sender must not identify the message")
			for _, field := range found.Fields() {
				require.NotEmpty(t, field.Name, "field %s of %s", field.Value, found.Key)
			}
		}
	}
	require.False(t, msgkey.SupportsDate("hdr"))
}
