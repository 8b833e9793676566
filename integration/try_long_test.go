//go:build long

package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAllRecipesForAnyTopic(t *testing.T) {
	t.Parallel()
	runRecipes(t, readRecipes(t))
}

// plainOrders are originals, resends, changed copies, tombstones and records without an ID. Every
// kind of --key finds the ID. Copies share a partition, which fixes the original.
func plainOrders(n int) (records []*kgo.Record) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range n {
		number := rng.IntN(n / 2)
		id := fmt.Append(nil, "o-", number)
		rec := &kgo.Record{
			Partition: int32(number % 3), Key: id, Value: fmt.Appendf(nil, `{"id":%q,"total":%d}`, id, rng.IntN(8)/7),
			Headers: []kgo.RecordHeader{
				{Key: "Message-ID", Value: id}, {Key: "ce_id", Value: id}, {Key: "ce_source", Value: []byte("/shop")}, {Key: "ce_specversion", Value: []byte("1.0")},
			},
		}
		switch rng.IntN(20) {
		case 0:
			rec.Value = nil
		case 1:
			rec.Key, rec.Headers, rec.Value = nil, nil, []byte(" ")
		}
		records = append(records, rec)
	}
	return records
}

func TestTryAndTheFilterAgreeForEachKindOfKey(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"/id", "record-key", "header:message-id", "cloudevents", "content"} {
		t.Run(strings.TrimPrefix(key, "/"), func(t *testing.T) {
			t.Parallel()
			const n = 3000
			b, flags := newPlainBundle(t)
			topic := b.plainTopic(t, "orders", nil, plainOrders(n)...)
			b.openTransaction(t, topic, 0)(kgo.TryAbort)
			want := b.withoutConfiguration().tryTopic(t, topic, "--key", key, "--kafka", b.brokers[0]).Verdicts
			require.Positive(t, min(want["NEW"], want["SEEN"], want["INVALID"]))
			require.Equal(t, key != "content", want["DRIFT"] > 0)

			b.command(t, nil, slices.Concat([]string{"init", topic, "--key", key}, flags)...)
			f := b.start(t, 0)
			require.Equal(t, want, countStatuses(b.awaitPlainOutputs(t, topic, n)))
			f.term(t)
		})
	}
}

func TestTryReadsARangeAndWritesNothing(t *testing.T) {
	t.Parallel()
	b, _ := newPlainBundle(t)
	bare, kafka := b.withoutConfiguration(), "--kafka="+b.brokers[0]
	missing := bare.try(t, nil, "try", b.id+".missing", kafka)
	require.Equal(t, 1, missing.code)
	require.Contains(t, missing.stderr, "does not exist")
	topic := b.plainTopic(t, "orders", nil)
	require.Contains(t, bare.command(t, nil, "try", topic, kafka), "no committed records")

	records := plainOrders(100)
	for _, rec := range records[:60] {
		rec.Timestamp = time.Now().Add(-48 * time.Hour)
	}
	b.sendPlain(t, topic, records...)
	defer b.openTransaction(t, topic, 0)(kgo.TryAbort)
	for flag, want := range map[string]int{"--limit=0": 100, "--limit=7": 7, "--since=1d": 40, "--since=2999-01-01": 0, "--since=1960-01-01": 100} {
		require.Equal(t, want, bare.tryTopic(t, topic, kafka, flag).Records, flag)
	}
	require.Contains(t, bare.command(t, nil, "try", topic, kafka), "--key /id")

	existing, err := b.admin.ListTopics(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{topic}, slices.DeleteFunc(existing.Names(), func(name string) bool { return !strings.Contains(name, b.id) }))
}

func TestTryUsesTheConfiguredLoginAndScopes(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	b.produce(t, order("acme:edifact", "1", 5), order("acme:edifact", "1", 5), order("beta:edifact", "1", 5))
	require.Equal(t, map[string]int{"NEW": 2, "SEEN": 1, "DRIFT": 0, "INVALID": 0}, b.tryTopic(t, b.raw[0]).Verdicts)
	require.Equal(t, 2, b.tryTopic(t, b.raw[0], "--key", "record-key").Verdicts["NEW"])
}

func TestTryAndInitWarnOfAChangelogAndAWrongKey(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	topic := b.plainTopic(t, "customers", map[string]*string{"cleanup.policy": new("compact"), "retention.ms": new("-1")},
		&kgo.Record{Key: []byte("1"), Value: []byte(`{"id":1,"event":"e7"}`)})
	bare, kafka := b.withoutConfiguration(), "--kafka="+b.brokers[0]
	require.Empty(t, bare.tryTopic(t, topic, kafka, "--key=/event").Warnings)
	for _, key := range []string{"record-key", "/id", "content"} {
		require.Contains(t, bare.try(t, nil, "try", topic, kafka, "--key="+key).stderr, "is compacted", key)
	}
	said := b.try(t, nil, slices.Concat([]string{"init", topic, "--key=/id"}, flags)...)
	require.Zero(t, said.code, said.stderr)
	require.Regexp(t, `(?s)keeps every record for ever.*repeats the record key`, said.stderr)
	require.NotContains(t, said.stdout, "ready")

	other := b.plainTopic(t, "orders", nil, plainOrders(20)...)
	require.Contains(t, b.try(t, nil, "init", other).stderr, "give --key")
	require.Contains(t, b.try(t, nil, "init", other, "--key=/mistyped").stderr, "json.pointer_not_found")
}

func TestInitAddsATopicBesideARunningHub(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	b.restricted = "" // the new topic has no ACLs
	b.writeConfig(t, setup{})
	f := b.start(t, 0)
	b.produce(t, order("acme:edifact", "1", 5))
	b.check(t)
	hub := b.raw[0]
	topic := b.plainTopic(t, "orders", nil, &kgo.Record{Value: []byte(`{"id":"history"}`)})

	said := b.try(t, nil, "init", topic, "--key=/id")
	require.Zero(t, said.code, said.stderr+said.stdout)
	require.NotContains(t, said.stderr+said.stdout, "dedup config activate")
	require.Regexp(t, `(?s)once the group is empty.*--reset-offsets.*dedup run`, said.stderr)
	written := b.configText(t)
	require.Equal(t, 2, b.try(t, nil, "init", topic, "--key=content").code)
	require.Equal(t, 2, b.try(t, nil, "init", hub, "--key=content").code)
	f.term(t)

	// What the printed kafka-consumer-groups.sh does.
	b.vacate(t)
	ends, err := b.admin.ListEndOffsets(t.Context(), topic)
	require.NoError(t, err)
	latest := kadm.Offsets{}
	ends.Each(func(end kadm.ListedOffset) { latest.AddOffset(topic, end.Partition, end.Offset, -1) })
	require.NoError(t, b.admin.CommitAllOffsets(t.Context(), b.group, latest))
	require.Contains(t, b.try(t, nil, "init", topic, "--key=/id").stderr, "will continue")
	require.Equal(t, written, b.configText(t))

	f = b.start(t, 0)
	b.sendPlain(t, topic, &kgo.Record{Value: []byte(`{"id":1}`)}, &kgo.Record{Value: []byte(`{"id":1}`)})
	b.produce(t, order("acme:edifact", "1", 5))
	require.Equal(t, map[string]int{"NEW": 1, "SEEN": 1, "DRIFT": 0, "INVALID": 0}, countStatuses(b.awaitPlainOutputs(t, topic, 2)))
	until(t, "the hub's resend is held", func(context.Context) (bool, error) { return len(b.committedIn(t, b.duplicates)) == 2, nil })
	f.term(t)

	omitted := topic + " is no longer filtered"
	b.writeConfig(t, setup{})
	require.NotContains(t, b.try(t, nil, "doctor").stdout, omitted, "no record waits")
	b.sendPlain(t, topic, &kgo.Record{Value: []byte(`{"id":2}`)})
	require.Contains(t, b.try(t, nil, "doctor").stdout, omitted)
}
