//go:build tools || long

package integration

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

const mirrorPage = "operator/fail-over-to-a-mirror"

// mirrorOnOneBroker adds to the manual's settings what a cluster of one broker needs.
const mirrorOnOneBroker = `
plugin.discovery = service_load
checkpoints.topic.replication.factor = 1
heartbeats.topic.replication.factor = 1
offset-syncs.topic.replication.factor = 1
offset.storage.replication.factor = 1
status.storage.replication.factor = 1
config.storage.replication.factor = 1
offset.storage.partitions = 1
status.storage.partitions = 1
`

// documentedMirrorSettings returns the manual's file with the addresses and the operator topics of the test.
func documentedMirrorSettings(t *testing.T, source, target string) string {
	t.Helper()
	page, err := os.ReadFile("../docs/" + mirrorPage + ".md")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), "```properties\n")
	require.True(t, found)
	settings, _, _ := strings.Cut(rest, "```")
	here := strings.NewReplacer("kafka-old:9092", source, "kafka-new:9092", target, "dedup-operator", "operator.*", "factor = 3", "factor = 1")
	return here.Replace(settings) + mirrorOnOneBroker
}

func startBroker(t *testing.T) string {
	t.Helper()
	broker, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Close()) })
	return broker.Addr()
}

func startMirrorMaker(t *testing.T, source, target string) *devservices.Child {
	t.Helper()
	mirror, err := shared.services.StartMirrorMaker(documentedMirrorSettings(t, source, target), "new")
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, mirror.Kill())
		if t.Failed() {
			t.Log(mirror.Log())
		}
	})
	return mirror
}

// awaitMirror waits until the target has as many records of the topics as the source.
func (b *bundle) awaitMirror(t *testing.T, target string, topics ...string) {
	t.Helper()
	want := len(b.committedIn(t, topics...))
	there := &bundle{brokers: []string{target}}
	there.connect(t)
	until(t, "the mirror has caught up", func(ctx context.Context) (bool, error) {
		records, err := invariants.ReadCommitted(ctx, there.brokers, there.admin, topics...)
		return err == nil && len(records) >= want, nil // the topics may not exist yet
	})
}

// tableHub filters the changes of a table's rows. Partition 0 is busy, and each of the others gets
// its first records while a mirror is down.
type tableHub struct {
	*operated
	t    *testing.T
	ids  int
	want map[int32][]string // what clean's consumer must get, by partition
}

// newTableHub leaves a skipped record, and a row that was deleted and written again, in raw.
func newTableHub(t *testing.T, kafka string) *tableHub {
	t.Helper()
	b := newBundle(t, setup{Partitions: 3, NoTopics: true, Flows: keyedByID, Kafka: kafka})
	s := &tableHub{operated: withOperatorTopic(t, b), t: t, want: map[int32][]string{}}
	s.edit(t, "topics:\n", "topics:\n  scopes: {"+b.raw[0]+": 'shop:orders'}\n")
	s.ensureTopics(t)

	s.f = s.start(t, 0, oneSession)
	s.write(s.row(0, "first"))
	s.awaitDrained(t)
	s.f.term(t)
	s.vacate(t)
	s.resend(s.row(0, "skipped"))
	s.bundle.act(t, 0, "", nil, "skip", b.raw[0]+"/0", "--to", "2")

	s.f = s.start(t, 0, oneSession)
	s.write(s.row(0, "live"), &kgo.Record{Key: []byte("live")}, s.row(0, "live"))
	s.awaitDrained(t)
	return s
}

func (s *tableHub) row(partition int32, key string) *kgo.Record {
	s.ids++
	return &kgo.Record{Partition: partition, Key: []byte(key), Value: fmt.Appendf(nil, `{"id":%d}`, s.ids)}
}

// write sends records that must reach clean.
func (s *tableHub) write(records ...*kgo.Record) {
	s.resend(records...)
	for _, rec := range records {
		s.want[rec.Partition] = append(s.want[rec.Partition], fmt.Sprintf("%s=%s", rec.Key, rec.Value))
	}
}

func (s *tableHub) resend(records ...*kgo.Record) {
	for _, rec := range records {
		sent := &kgo.Record{Topic: s.raw[0], Partition: rec.Partition, Key: rec.Key, Value: rec.Value}
		require.NoError(s.t, s.client.ProduceSync(s.t.Context(), sent).FirstErr())
	}
}

// on runs do with the configuration and the clients of another cluster.
func (s *tableHub) on(kafka string, do func()) {
	was := s.brokers[0]
	s.moveTo(kafka)
	do()
	s.moveTo(was)
}

func (s *tableHub) moveTo(kafka string) {
	s.edit(s.t, s.brokers[0], kafka)
	s.brokers = []string{kafka}
	s.connect(s.t)
}

// loseSite follows the manual to the target cluster, whose mirror lacks all of one partition.
func (s *tableHub) loseSite(target string, lacking int32) {
	t := s.t
	all := append(s.outputs(), s.raw[0], s.topic)
	s.on(target, func() {
		_, err := s.admin.DeleteTopics(t.Context(), all...) // those from before an earlier failover
		require.NoError(t, err)
		until(t, "the topics are gone", func(ctx context.Context) (bool, error) {
			listed, err := s.admin.ListTopics(ctx)
			return !slices.ContainsFunc(all, listed.Has), err
		})
		s.ensureTopics(t)
	})
	mirror := startMirrorMaker(t, s.brokers[0], target)
	s.awaitMirror(t, target, all...)

	var last []*kgo.Record
	for i := range 40 {
		if i == 30 {
			require.NoError(t, mirror.Kill())
		}
		partition := int32(0)
		if i >= 35 {
			partition = lacking
		}
		last = append(last, s.row(partition, fmt.Sprint("row", i)))
		s.write(last[i])
		if i%10 == 9 {
			s.awaitDrained(t)
		}
	}
	s.f.term(t)
	s.vacate(t)

	s.moveTo(target)
	s.ensureTopics(t)
	s.bundle.act(t, 1, fmt.Sprintf("%s/%d: cannot tell whether records 0..4", s.raw[0], lacking), nil, "topics", "retire", "--all")
	t.Log(s.bundle.act(t, 0, "retired", nil, "topics", "retire", "--all", "--assume", "aborted"))
	s.f = s.start(t, 0, oneSession)
	s.resend(last...)
	s.awaitDrained(t)

	got := map[int32][]string{}
	for _, rec := range s.committedIn(t, s.clean[0]) {
		got[rec.Partition] = append(got[rec.Partition], fmt.Sprintf("%s=%s", rec.Key, rec.Value))
	}
	require.Equal(t, s.want, got)
}
