package integration

import (
	"context"
	"encoding/hex"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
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

// TestExistingTopicAfterARestore: recovery needs the schemas again, so it waits for the registry.
//
//suite:full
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
//
//suite:full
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
//
//suite:full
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

//suite:full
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
//
//suite:full
func TestExistingTopicKeyedByContentGetsARegistry(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: `- {match: "shop:orders", extractors: [content]}`}), nil)
	e.edit(t, "schema_registry:", "#schema_registry:")
	e.f = e.start(t, 0)
	require.Equal(t, []string{"NEW"}, e.verdicts(t, e.send(t, inHex(t, avroOtherID))...))
	e.changeRules(t, "#schema_registry:", "schema_registry:")
	require.Equal(t, []string{"SEEN", "NEW", "SEEN"}, e.verdicts(t, e.send(t, inHex(t, avroOtherID), inHex(t, avroOrder), inHex(t, avroOrderV2))...))
}

//suite:full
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
//
//suite:full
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

// The producer is not Kafka's Java client: it puts keys where their murmur2 hash does not.
//
//suite:full
func TestKeysStayWhenTheSourceGrows(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), nil)
	id := 0
	orders := func(partition int32, total int) (records []*kgo.Record) {
		for key := range 8 {
			id++
			records = append(records, &kgo.Record{Partition: partition, Key: fmt.Append(nil, key), Value: fmt.Appendf(nil, `{"id":%d,"total":%d}`, id, total)})
		}
		return records
	}
	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, orders(1, 5)...)...)
	e.f.term(t)
	e.asOwner(t, `create table early as select * from dedup_position`)

	e.grow(t, 3, e.source)
	for range 2 { // after the first start, the row no longer has equal counts
		e.f = e.start(t, 0)
		e.verdicts(t, e.send(t, slices.Concat(orders(1, 5), orders(2, 5))...)...)
		e.f.term(t)
	}

	// PostgreSQL loses everything since the growth.
	e.asOwner(t, `delete from dedup_ledger where origin_offset >= 8 or origin_partition = 2;
		delete from dedup_position; insert into dedup_position select * from early`)
	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, slices.Concat(orders(1, 5), orders(2, 5))...)...)
	require.Equal(t, id, ask[int](t, e.bundle, `select count(*) from dedup_ledger`), "recovery finds every output")

	id = 0
	changed := e.send(t, orders(1, 6)...)
	e.verdicts(t, changed...)
	e.awaitSQL(t, `select max(w_offset) = 40 from dedup_position`)
	for _, at := range changed[:3] {
		require.Equal(t, client.StateReleased, e.resent(t, "release", at).State)
	}
	actDone[client.Replay](t, e.operated, "replay", "--topic", e.source, "--offsets", "1:0-7")

	stayed := 0
	for _, out := range e.committed(t, e.output) {
		if rawAddressOf(t, out).Partition == 1 {
			stayed++
			require.EqualValues(t, 1, out.Partition, "key %s from %s", out.Key, rawAddressOf(t, out))
		}
	}
	require.Equal(t, 32+3+8, stayed)
}

func rawAddressOf(t *testing.T, out *kgo.Record) topics.RecordAddress {
	t.Helper()
	o, err := topics.ReadOutput(out)
	require.NoError(t, err)
	return o.Origin
}

//suite:full
func TestInitAcceptsOldCompactedRecordsAndMorePartitions(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	old := &kgo.Record{Key: []byte("k"), Value: []byte(`{"id":1}`), Timestamp: time.Now().AddDate(0, 0, -20)}
	compacted := b.plainTopic(t, "compacted", map[string]*string{"cleanup.policy": new("compact"), "retention.ms": new("604800000")}, old)
	first := b.try(t, nil, slices.Concat([]string{"init", compacted, "--id", "/id", b.ownPattern()}, flags)...)
	wide := b.plainTopic(t, "wide", map[string]*string{"retention.ms": new("3600000")})
	b.grow(t, 5, wide)
	second := b.try(t, nil, "init", wide, "--id", "/id")

	require.Equal(t, []int{0, 0}, []int{first.code, second.code}, first.stdout+second.stdout+second.stderr)
	require.NotContains(t, first.stdout, "are deleted")
	require.Contains(t, second.stdout+second.stderr, "--topic "+b.duplicates+" --partitions 5")
}
