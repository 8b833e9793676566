package integration

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/topics"
)

const keyedByID = `- {match: "shop:orders", extractors: [json], json_pointers: [/id]}`

// inHex is a record of partition 1 whose key looks like a scope.
func inHex(t *testing.T, value string) *kgo.Record {
	t.Helper()
	b, err := hex.DecodeString(value)
	require.NoError(t, err)
	return &kgo.Record{Partition: 1, Key: []byte("a:b"), Value: b}
}

func tombstone() *kgo.Record { return &kgo.Record{Partition: 1, Key: []byte("a:b")} }

func TestExistingTopicBesideRawIngest(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), nil)
	e.f = e.start(t, 0)
	sent := []*kgo.Record{
		inHex(t, avroOrder), inHex(t, avroOrderV2), inHex(t, avroOtherTotal), tombstone(), inHex(t, avroOtherID), tombstone(),
		inHex(t, avroNoID), inHex(t, avroOrder[:30]), inHex(t, "000000006300"), inHex(t, "000000000300"),
		{Partition: 1, Value: []byte(`{"id":7}`)},
	}
	at := e.send(t, sent...)
	require.Equal(t, []string{
		"NEW", "SEEN", "DRIFT hash.body/1", "NEW tombstone", "NEW", "NEW tombstone",
		"INVALID json.pointer_not_found", "INVALID avro.truncated", "INVALID avro.unknown_schema", "INVALID protobuf.unsupported", "NEW",
	}, e.verdicts(t, at...))
	require.Equal(t, "DRIFT 1, INVALID 4, NEW 5, SEEN 1", e.counted(t))
	require.Equal(t, "json:7 json:9007199254740992 json:9007199254740993",
		ask[string](t, e.bundle, `select string_agg(key, ' ' order by key) from dedup_ledger where scope = 'shop:orders'`))
	e.produce(t, order("acme:edifact", "1", 5))
	e.awaitOutputs(t)

	e.awaitSQL(t, `select max(w_offset) = $1 from dedup_position`, len(sent))
	require.Contains(t, e.command(t, nil, "explain", at[3], "--server", e.f.url), "is a tombstone")
	require.Contains(t, e.command(t, nil, "explain", at[1], "--server", e.f.url), "SEEN, with the key json:9007199254740993, as recorded")
	require.Contains(t, e.command(t, nil, "explain", at[9], "--server", e.f.url), "record key or a header")
	require.Regexp(t, `(?m)^-.*"total".*\n\+.*"total"`, e.command(t, nil, "diff", at[2], "--server", e.f.url))
	require.Contains(t, e.command(t, nil, "explain", at[2], "-o", "html", "--server", e.f.url), "Avro is shown as JSON")
	require.Equal(t, client.StateReleased, e.resent(t, "release", at[2]).State)
	actDone[client.Replay](t, e.operated, "replay", "--topic", e.source, "--offsets", "1:0-10")

	want := []int{0, 3, 4, 5, 10, 2, 0, 2, 3, 4, 5, 10} // filtered, released, replayed
	clean := e.committed(t, e.output)
	require.Len(t, clean, len(want))
	for i, got := range clean {
		in := sent[want[i]]
		require.Equal(t, []any{in.Partition, in.Key, in.Value}, []any{got.Partition, got.Key, got.Value}, "output %d", i)
		_, err := topics.ReadOutput(got)
		require.NoError(t, err)
	}
	requireFindings(t, e.doctor(t, 0), "ok redis not configured", "ok registry")
}
