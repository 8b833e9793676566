package msgkey_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const rowChange = `{"before":null,"after":{"id":1,"door":"shut","ts_ms":5},"source":{"version":"3.7.1.Final","connector":"postgresql",` +
	`"ts_ms":1000,"sequence":"[null,\"40\"]","txId":7,"lsn":40,"xmin":null},"transaction":null,"op":"u","ts_ms":2,"ts_us":2000,"ts_ns":2000000}`

func changeKey(t testing.TB, recordKey, value string) string {
	t.Helper()
	return changeKeyAt(t, msgkey.Version3, recordKey, value)
}

func changeKeyAt(t testing.TB, v msgkey.Version, recordKey, value string) string {
	t.Helper()
	chain, err := msgkey.Options{Version: v}.NewChain(msgkey.Debezium)
	require.NoError(t, err)
	m := message([]byte(value), map[string]string{msgkey.HeaderRecordKey: recordKey})
	found, code := chain.Extract(m)
	m.Reset(m.Value, m.Header)
	again, _ := chain.Extract(m)
	require.Equal(t, found, again, "with reused buffers")
	return found.Key + string(code)
}

func TestDebeziumKeyIsTheChangeWithoutWhatARestartAlters(t *testing.T) {
	t.Parallel()
	edited := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(rowChange) }
	key := changeKey(t, "1", rowChange)
	require.Equal(t, "debezium:u/b43821304e1f6077f5044fcca0b52b43", key, "ledgers store this key")
	for _, same := range []string{
		edited(`"ts_ms":2,`, `"ts_ms":9,`, "2000", "9000"),
		edited(`[null,`, `[\"32\",`, "3.7.1", "3.8.0", `"xmin":null`, `"xmin":6`),
		edited(`"transaction":null`, `"transaction":{"id":"7:40","total_order":3}`),
		`{"schema":{"fields":[{"field":"op"}]},"payload":` + rowChange + `}`,
		` { "payload" : ` + rowChange + `, "schema": {"doc":"` + strings.Repeat("x", 70_000) + `"} }`,
	} {
		require.Equal(t, key, changeKey(t, "1", same), "%.400s", same)
	}
	keys := map[string]bool{key: true, changeKey(t, "2", rowChange): true}
	for _, pair := range [][2]string{{`"lsn":40`, `"lsn":48`}, {"shut", "open"}, {`"ts_ms":5`, `"ts_ms":6`}, {"1000", "1001"}, {`"u"`, `"d"`}} {
		keys[changeKey(t, "1", edited(pair[:]...))] = true
	}
	require.Len(t, keys, 7)
}

func TestRowImagesCountOnlyWithoutAPlaceInTheLog(t *testing.T) {
	t.Parallel()
	key := func(pairs ...string) string {
		return changeKeyAt(t, msgkey.Version4, "1", strings.NewReplacer(pairs...).Replace(rowChange))
	}
	require.Equal(t, "debezium:u/fa70fd815cbee924071d2b7fc1009946", key(), "ledgers store this key")
	require.Equal(t, key(), key("shut", "open", `"before":null`, `"before":{}`, `"xmin":null`, `"snapshot":"false", "origin" : 1`))
	for _, other := range [][]string{{":40", ":48"}, {"1000", "1001"}, {`"u"`, `"d"`}, {`"xmin":null`, `"table":"b"`}} {
		require.NotEqual(t, key(), key(other...), other)
	}
	for _, placeless := range [][2]string{{`"u"`, `"r"`}, {":40", ":null"}, {":40", ":0"}, {"postgresql", "oracle"}, {`"xmin":null`, `"snapshot":true`}} {
		from, to := placeless[0], placeless[1]
		require.NotEqual(t, key(from, to), key(from, to, "shut", "open"), to)
		require.Equal(t, key(from, to), key(from, to, "2000", "9000"), to)
		require.NotEqual(t, changeKey(t, "1", strings.ReplaceAll(rowChange, from, to)), key(from, to), "version 3")
	}
}

func TestDebeziumRefusesRecordsWithoutAnIdentity(t *testing.T) {
	t.Parallel()
	for _, value := range []string{
		`{"id":1,"door":"shut","__op":"u"}`, `{"schema":{},"payload":{"id":1}}`, `{"schema":null,"payload":null}`, `{}`, `[{"op":"u"}]`,
		`{"op":"u","source":"web"}`, `{"op":"u","source":{}}`, `{"op":"update","source":{"lsn":1}}`, `{"source":{"lsn":1},"op":1}`,
	} {
		require.EqualValues(t, msgkey.DebeziumNoEnvelope, changeKey(t, "1", value), value)
	}
	require.EqualValues(t, msgkey.JSONNotJSON, changeKey(t, "1", rowChange[:90]))
	require.EqualValues(t, msgkey.DebeziumNoRecordKey, changeKey(t, "", rowChange))
	require.Contains(t, changeKey(t, "", `{"op":"t","source":{"lsn":1}}`), "debezium:t/")
}

func FuzzDebezium(f *testing.F) {
	f.Add(rowChange)
	f.Add(`{"schema":{},"payload":` + rowChange + `}`)
	f.Fuzz(func(t *testing.T, value string) {
		if key := changeKeyAt(t, msgkey.Version4, "1", value); strings.HasPrefix(key, "debezium:") {
			require.True(t, msgkey.Extractable(key), key)
		}
	})
}

// Key version 3 was released without Debezium, so auto must answer as it did then.
func TestAutoDoesNotTryDebezium(t *testing.T) {
	t.Parallel()
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(msgkey.Auto)
	require.NoError(t, err)
	for _, value := range []string{`{"id":1}`, rowChange} {
		_, code := chain.Extract(message([]byte(value), map[string]string{msgkey.HeaderRecordKey: "1"}))
		require.Equal(t, msgkey.KeyNotFound, code, value)
	}
	require.Equal(t, strings.Fields("edifact x12 ubl cii sbdh json cxml fatturapa ksef idoc tradacoms vda hl7 xml"), msgkey.Sniffed())
}
