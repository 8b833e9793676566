package rules_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func keyRecord(set *rules.Set, rec *kgo.Record) ledger.Keyed {
	header := decode.Headers(topics.Input{}, rec)
	return rules.NewKeyer(set).OnTopic("orders").Key(topics.Scope{Tenant: "default", Flow: "orders"}, rec.Value, header)
}

func TestTheHeaderWithTheSameCaseWins(t *testing.T) {
	t.Parallel()
	set := listedSet(t, "header:ID")
	both := &kgo.Record{Headers: []kgo.RecordHeader{{Key: "ID", Value: []byte("event")}, {Key: "id", Value: []byte("message")}}}

	require.Equal(t, "headers:event", keyRecord(set, both).Key.Key)
	require.Contains(t, keyRecord(set, both).KeyGlobs, rules.ChangedByVersion9)
	require.Equal(t, "headers:message", keyRecord(set, &kgo.Record{Headers: both.Headers[1:]}).Key.Key)

	before := set.At(msgkey.Version8)
	require.Equal(t, "headers:message", keyRecord(before, both).Key.Key)
	require.Equal(t, []string{"orders=header:id"}, before.KeyRules().Outside("ids"), "ledgers store this text")

	replaced := before.KeyRules().ReplacedBy(set.KeyRules())
	require.Len(t, replaced, 1, "the ID itself has not changed")
	require.Equal(t, []string{rules.ChangedByVersion9}, replaced[0].Keys)
}

const changesEntry = "{id: debezium, tenant: none}"

func change(op, source string) *kgo.Record {
	return &kgo.Record{Key: []byte("1"), Value: fmt.Appendf(nil, `{"before":{"on":0},"after":{"on":1},"op":%q,"source":{"table":"t",%s}}`, op, source)}
}

func TestAChangeNeedsAPosition(t *testing.T) {
	t.Parallel()
	set := listedSet(t, changesEntry)
	for _, source := range []string{`"db":"club"`, `"ts_ms":0,"pos":0,"gtid":null,"file":"","server_id":7`} {
		require.EqualValues(t, msgkey.DebeziumNoPosition, keyRecord(set, change("u", source)).Code, source)
		require.EqualValues(t, msgkey.DebeziumNoPosition, keyRecord(set.At(msgkey.Version8), change("u", source)).Code, source)
		require.Empty(t, keyRecord(set, change("r", source)).Code, source)
	}
	for _, source := range []string{`"ts_ms":1`, `"scn":"7"`, `"change_lsn":"00000027:00000758:0003"`} {
		require.Empty(t, keyRecord(set, change("u", source)).Code, source)
	}

	passing := listedSet(t, changesEntry, rules.Rule{Match: written("*:orders"), OnMissingKey: written("pass")})
	require.True(t, keyRecord(passing, change("u", `"db":"club"`)).Unkeyed)
}

func TestAChangeIsKnownByItsGTID(t *testing.T) {
	t.Parallel()
	set := listedSet(t, changesEntry)
	at := func(transaction int, file string, pos int) *kgo.Record {
		return change("u", fmt.Sprintf(`"connector":"mysql","gtid":"a:%d","file":%q,"pos":%d,"row":0`, transaction, file, pos))
	}

	stream := changes.From(0)
	seen := map[string]bool{}
	var verdicts []string
	for offset, rec := range []*kgo.Record{
		at(1, "a.1", 10), at(2, "a.1", 20), at(2, "a.1", 30), // a transaction makes one change twice
		at(2, "a.1", 20), at(2, "a.1", 30), // a restart
		at(2, "b.7", 50), at(2, "b.7", 60), at(2, "b.7", 70), // a failover, before the transaction was sent in full
		at(1, "c.1", 5), at(3, "c.1", 20),
	} {
		rec.Offset = int64(offset)
		keyed := keyRecord(set, rec)
		require.Contains(t, keyed.KeyGlobs, rules.ChangedByVersion9, "it is looked up under version 8")
		r := ledger.Registration{Keys: []ledger.Key{keyed.Key}, HashMode: keyed.HashMode, LogPosition: keyed.LogPosition, Bytes: 1}
		require.True(t, stream.Add(rec, &r))

		verdicts = append(verdicts, map[bool]string{true: "SEEN", false: "NEW"}[seen[r.Keys[0].Key]])
		seen[r.Keys[0].Key] = true
	}
	require.Equal(t, "NEW NEW NEW SEEN SEEN SEEN SEEN NEW SEEN NEW", strings.Join(verdicts, " "))
}

func TestTheKeysOfAMixedIDFitItsFlow(t *testing.T) {
	t.Parallel()
	for _, id := range []string{
		"/id,record-key", "/id,header:a", "/id,/no,header:a,header:b,record-key", "header:a,record-key", "header:a,header:b,record-key",
		"dedup-key,record-key", "dedup-key or /id,record-key", "dedup-key or header:a,header:b,record-key", "content,record-key",
	} {
		set := listedSet(t, fmt.Sprintf("{id: %q, tenant: none}", id))
		flow, _ := set.FlowOn("orders", "default:orders")
		headers := []kgo.RecordHeader{{Key: "a", Value: []byte("x")}, {Key: "b", Value: []byte("y")}, {Key: "dedup-key", Value: []byte("m-1")}}

		for _, rec := range []*kgo.Record{{Headers: headers}, {Key: []byte("cust-4"), Headers: headers}} {
			rec.Value = []byte(`{"id":"O-4","no":1}`)
			key := keyRecord(set, rec).Key.Key
			require.NotEmpty(t, key, id)
			require.Empty(t, flow.NeverMade(key), "%s: %s", id, key)
			require.True(t, strings.HasPrefix(key, "hdr:") || msgkey.Extractable(key), key)
		}
		require.NotEmpty(t, flow.NeverMade("json:1/2/3/4/5/6"), id)
		require.NotEmpty(t, flow.NeverMade("headers:1/2/3/4"), id)
	}
}
