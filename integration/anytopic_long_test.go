//go:build long

package integration

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// TestExistingTopicAfterARestore: recovery needs the schemas again, so it waits for the registry.
func TestExistingTopicAfterARestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID})
	e := withExistingTopic(t, b, nil)
	e.start(t, 0).term(t)
	copied := b.copyData(t, pg)
	f := e.start(t, 0)
	at := e.send(t, tombstone(), inHex(t, avroOrder), inHex(t, avroOtherTotal), tombstone())
	e.verdicts(t, at...)
	f.term(t)

	b.putBack(t, pg, copied)
	e.registryDown.Store(true)
	at = append(at, e.send(t, inHex(t, avroOrderV2), tombstone())...)
	f = e.launch(t, 0)
	f.awaitReason(t, "answers HTTP 503")
	e.registryDown.Store(false)
	require.Equal(t, []string{"NEW tombstone", "NEW", "DRIFT hash.body/1", "NEW tombstone", "SEEN", "NEW tombstone"}, e.verdicts(t, at...))
	require.Equal(t, "DRIFT 1, NEW 4, SEEN 1", e.counted(t))
	require.Equal(t, 1, ask[int](t, b, `select count(*) from dedup_ledger`))
	require.Zero(t, ask[int](t, b, `select count(*) from dedup_gap`))

	f.term(t)
	e.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "tenant", "erase", "shop", "--live", "--reason", "test")
	require.Zero(t, ask[int](t, b, `select count(*) from dedup_ledger`))
}

// TestExistingTopicThroughKillsAndARegistryOutage sends each order under both schemas, and
// a tombstone after every tenth.
func TestExistingTopicThroughKillsAndARegistryOutage(t *testing.T) {
	t.Parallel()
	const rounds, orders = 5, 4000
	e := withExistingTopic(t, newBundle(t, setup{NoTopics: true, Flows: keyedByID}), nil)
	schemas := []*avro.Schema{avro.MustParse(orderV1), avro.MustParse(orderV2)}
	var at, want []string
	f := e.start(t, 0)
	for round := range rounds {
		var sent []*kgo.Record
		for id := round * orders; id < (round+1)*orders; id++ {
			r := kgo.Record{Partition: int32(id % e.partitions), Key: fmt.Append(nil, "cust-", id%100)}
			for n, verdict := range []string{"NEW", "SEEN"} {
				value, err := schemas[n].AppendEncode([]byte{0, 0, 0, 0, byte(1 + n)}, map[string]any{"id": id, "total": big.NewRat(1, 4), "tags": map[string]any{}})
				require.NoError(t, err)
				sent, want = append(sent, &kgo.Record{Partition: r.Partition, Key: r.Key, Value: value}), append(want, verdict)
			}
			if id%10 == 0 {
				sent, want = append(sent, &r), append(want, "NEW tombstone")
			}
		}
		at = append(at, e.send(t, sent...)...)
		e.awaitSQL(t, `select sum(d_offset) > $1 from dedup_position where topic = $2`, len(at)-len(sent), e.source)
		f.kill(t)
		e.registryDown.Store(round == 2)
		f = e.launch(t, 0)
		if round != 2 {
			continue
		}
		at, want = append(at, e.send(t, inHex(t, avroOrder))...), append(want, "NEW") // in case the backlog was done
		f.awaitReason(t, "answers HTTP 503")
		e.produce(t, e.markers("during the outage")...)
		e.awaitOutputs(t)
		requireFindings(t, e.doctor(t, 1), "FAIL registry", "blocked: the Schema Registry")
		e.registryDown.Store(false)
	}
	require.True(t, slices.Equal(want, e.verdicts(t, at...)), "every record has one output, with its verdict")
	clean := len(at) - rounds*orders
	require.Equal(t, fmt.Sprintf("NEW %d, SEEN %d", clean, rounds*orders), e.counted(t))
	next := map[int32]int64{}
	outputs := e.committed(t, e.output)
	require.Len(t, outputs, clean)
	for _, r := range outputs {
		o, err := topics.ReadOutput(r)
		require.NoError(t, err)
		require.Equal(t, o.Origin.Partition, r.Partition)
		require.GreaterOrEqual(t, o.Origin.Offset, next[r.Partition])
		next[r.Partition] = o.Origin.Offset + 1
	}
}

// TestNothingPassesFromATransactionalProducer: its commit markers take every other offset.
func TestNothingPassesFromATransactionalProducer(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.letCompare(t)
	f := b.start(t, 0)
	for i := range 6 {
		b.produceTransaction(t, true, keyed(fmt.Sprint("cust-", i), "k", []byte("{}")))
	}
	b.awaitOutputs(t)
	f.awaitLog(t, "reason=scope.malformed fix=")
	requireFindings(t, b.doctor(t, 1), "FAIL records "+b.raw[0], "topics.scopes")

	b.produce(t, order("acme:edifact", "1", 5))
	b.awaitOutputs(t)
	b.doctor(t, 0)
}

func TestNothingPassesUntilTheRuleIsCorrected(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), map[string]string{"cleanup.policy": "compact"})
	e.f = e.start(t, 0)
	var sent []*kgo.Record
	for i := range 10 {
		sent = append(sent, &kgo.Record{
			Partition: 1, Key: fmt.Append(nil, "cust-", i), Value: []byte(`{"no":1}`),
			Headers: []kgo.RecordHeader{{Key: msgkey.HeaderRecordKey, Value: []byte("forged")}},
		})
	}
	at := e.send(t, sent...)
	require.Equal(t, slices.Repeat([]string{"INVALID json.pointer_not_found"}, 10), e.verdicts(t, at...))
	e.f.awaitLog(t, "topic="+e.source+" reason=json.pointer_not_found fix=")
	e.f.awaitMetric(t, "dedup_mostly_invalid", []string{e.source, "json.pointer_not_found", "json_pointers"}, func(v float64) bool { return v == 1 })
	requireFindings(t, e.doctor(t, 1), "FAIL records "+e.source+": nearly all of its latest records are INVALID, most often json.pointer_not_found")

	e.changeRules(t, "[json], json_pointers: [/id]", "[record_key]")
	e.refused(t, "is compacted", "redrive", at[0], "--write-to-source")
	requireFindings(t, e.doctor(t, 1), "warn rules "+e.source+" is compacted and keyed by the record key")
	require.Contains(t, e.command(t, nil, "topics", "check"), "exists       "+e.source)
	require.Equal(t, []string{"compact", "-1"}, []string{e.setting(t, e.source, "cleanup.policy"), e.setting(t, e.output, "retention.ms")})

	_, err := e.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}, e.source)
	require.NoError(t, err)
	until(t, "the source is not compacted", func(context.Context) (bool, error) { return e.setting(t, e.source, "cleanup.policy") == "delete", nil })
	e.refused(t, "--write-to-source", "redrive", at[0])
	e.refused(t, "--write-to-source", "redrive", "--reason-code", "json.pointer_not_found", "--dry-run")
	for _, address := range at[:2] {
		e.resent(t, "redrive", address, "--write-to-source")
	}
	require.Equal(t, []string{"NEW", "NEW"}, e.verdicts(t, e.source+"/1/10", e.source+"/1/12")) // a commit marker lies between
	require.Equal(t, "record_key:cust-0", ask[string](t, e.bundle, `select min(key) from dedup_ledger`))
	e.doctor(t, 0)
}

// TestExistingTopicKeyedByContentGetsARegistry: the key changes from the bytes to their JSON.
func TestExistingTopicKeyedByContentGetsARegistry(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: `- {match: "shop:orders", extractors: [content]}`}), nil)
	e.edit(t, "schema_registry:", "#schema_registry:")
	e.f = e.start(t, 0)
	require.Equal(t, []string{"NEW"}, e.verdicts(t, e.send(t, inHex(t, avroOtherID))...))
	e.changeRules(t, "#schema_registry:", "schema_registry:")
	require.Equal(t, []string{"SEEN", "NEW", "SEEN"}, e.verdicts(t, e.send(t, inHex(t, avroOtherID), inHex(t, avroOrder), inHex(t, avroOrderV2))...))
}

func TestExistingTopicWithoutRedisServesTheAPI(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), nil)
	e.f = e.serve(t)
	verdict := func() string { return e.f.check(t, "", "acme:api", "k", strings.Repeat("0", 64)).verdict() }
	require.Equal(t, []string{"NEW", "SEEN 1"}, []string{verdict(), verdict()})
	actDone[client.Reopening](t, e.operated, "reopen", "acme:api", "k")
	require.Equal(t, "NEW", verdict())
}

// TestExistingTopicIsRetired: the last output is a tombstone's, and the position lags behind it.
func TestExistingTopicIsRetired(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), nil)
	f := e.start(t, 0)
	e.verdicts(t, e.send(t, inHex(t, avroOrder), tombstone())...)
	f.term(t)
	require.Contains(t, e.command(t, nil, "topics", "tail", e.output), "dedup-reason: tombstone")

	e.asOwner(t, `update dedup_position set w_offset = 0, outputs = '{}' where topic = $1`, e.source)
	_, err := e.admin.DeleteTopic(t.Context(), e.source)
	require.NoError(t, err)
	until(t, "the topic is gone", func(ctx context.Context) (bool, error) {
		l, err := topics.FetchLayout(ctx, e.admin, e.source)
		return err == nil && l.Count(e.source) == 0, err
	})
	id := ask[string](t, e.bundle, `select min(topic_id::text) from dedup_position where topic = $1`, e.source)
	t.Log(e.command(t, nil, "topics", "retire", e.source+"@"+id, "--reason", "test"))
	require.Zero(t, ask[int](t, e.bundle, `select count(*) from dedup_gap where to_offset > from_offset`), "both records have outputs")
}
