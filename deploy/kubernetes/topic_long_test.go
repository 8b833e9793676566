//go:build long

package kubernetes

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/integration/program"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/testtopic"
)

const (
	hubValues = `
topics: [raw-ingest.ID.as2]
postgresOwnerURL: %q
config:
  kafka: {brokers: [%q], group: ID}
  postgres: {url: %q}
  processor: {sessions: 1}
  topics:
    raw: '^raw-ingest\.(ID\..+)$'
    duplicates: duplicates.ID
    dead_letter: dead-letter.ID
    operator: operator.ID
    create: {partitions: 2, replication: 1}
`
	ordersValues = `
topics: [raw-ingest.ID.as2, ID.orders]
config:
  topics: {scopes: {ID.orders: "default:orders"}}
  flows: [{match: "default:orders", extractors: [json], json_pointers: [/id]}]
`
	rekeyedValues = `
jobs: {activate: true}
config:
  flows: [{match: "default:orders", extractors: [json], json_pointers: [/id, /shop]}]
`
)

// statefulSet runs the rendered commands in the order of Helm and the StatefulSet controller.
type statefulSet struct{ pods [2]*server }

// upgrade runs the hooks, then replaces each pod once the one above it is ready.
func (s *statefulSet) upgrade(t *testing.T, replaced func(ordinal int), values ...string) {
	t.Helper()
	m := decodeText(t, output(t, helm(t, append([]string{"template", "dedup", chart, "--kube-version=1.34.0"}, values...)...)))
	for _, name := range []string{"dedup-migrate", "dedup-activate", "dedup-topics"} {
		for _, p := range m.pods() {
			if p.name == name {
				new(release).runJob(t, p)
			}
		}
	}
	binary, err := program.Path()
	require.NoError(t, err)
	for ordinal := len(s.pods) - 1; ordinal >= 0; ordinal-- {
		if old := s.pods[ordinal]; old != nil {
			require.NoError(t, old.Stop(t.Context()))
		}
		p, pod := m.pod("dedup"), &server{ops: "127.0.0.1:" + freePort(t)}
		environ := append(new(release).environ(t, p, p.main()), "DEDUP_HTTP_OPS_LISTEN="+pod.ops, fmt.Sprint("DEDUP_PROCESSOR_SLOT=", ordinal))
		pod.Child, s.pods[ordinal] = start(t, environ, binary, p.main().Args...), pod
		until(t, "the new pod is ready", func() bool {
			require.False(t, pod.ended())
			return pod.ready(t)
		})
		replaced(ordinal)
	}
}

// sendTwice sends numbered records to each topic, every one twice, until stop is called.
func sendTwice(t *testing.T, kafka *kgo.Client, topics ...string) (stop func() (sent int)) {
	t.Helper()
	var done atomic.Bool
	var sending sync.WaitGroup
	var n int
	var err error
	sending.Go(func() {
		for tick := time.Tick(20 * time.Millisecond); !done.Load() && err == nil; n++ {
			var records []*kgo.Record
			for _, topic := range append(topics, topics...) {
				records = append(records, &kgo.Record{
					Topic: topic, Partition: int32(len(records) / len(topics)), Key: []byte("acme:as2"),
					Value: fmt.Appendf(nil, `{"id":%d,"shop":"de"}`, n), Headers: []kgo.RecordHeader{{Key: "dedup-key", Value: fmt.Append(nil, n)}},
				})
			}
			err = kafka.ProduceSync(t.Context(), records...).FirstErr()
			<-tick
		}
	})
	return func() int {
		done.Store(true)
		sending.Wait()
		require.NoError(t, err)
		return n
	}
}

func TestATopicIsAddedWhileRecordsFlow(t *testing.T) {
	services, err := devservices.Start(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	id := "chart" + strings.ToLower(rand.Text()[:8])
	db, err := services.CreateDatabase(t.Context(), id)
	require.NoError(t, err)
	kafka, err := kgo.NewClient(kgo.SeedBrokers(services.KafkaBrokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	admin, raw, orders := kadm.NewClient(kafka), "raw-ingest."+id+".as2", id+".orders"
	t.Cleanup(func() {
		defer kafka.Close()
		ctx := context.WithoutCancel(t.Context())
		_, err := admin.DeleteTopics(ctx, "intake."+raw, raw, orders, "clean."+id+".as2", "clean."+orders, "duplicates."+id, "dead-letter."+id, "operator."+id)
		require.NoError(t, err)
		require.NoError(t, db.Drop(ctx))
	})
	values := func(text string, args ...any) string {
		return "--values=" + write(t, fmt.Sprintf(strings.ReplaceAll(text, "ID", id), args...))
	}
	count := func(topic string) int {
		records, err := invariants.ReadCommitted(t.Context(), services.KafkaBrokers, admin, topic)
		require.NoError(t, err)
		return len(records)
	}
	hub := values(hubValues, db.OwnerURL, services.KafkaBrokers[0], db.AppURL)
	var set statefulSet
	set.upgrade(t, func(int) {}, hub)
	_, err = testtopic.Create(t.Context(), admin, 2, 1, nil, orders)
	require.NoError(t, err)
	stop := sendTwice(t, kafka, "intake."+raw, orders)

	otherPodGoesOn := func(ordinal int) {
		other := set.pods[1-ordinal]
		until(t, "the other pod is ready", func() bool { return other.ready(t) })
		before := count("clean." + id + ".as2")
		until(t, "records flow", func() bool { return count("clean."+id+".as2") > before })
		require.NotContains(t, other.Log(), "stopping the filter")
	}
	set.upgrade(t, otherPodGoesOn, hub, values(ordersValues))
	until(t, "the added topic is filtered", func() bool { return count("clean."+orders) > 0 })
	t.Log("a rollback; then the topic again, with another key and the hook")
	set.upgrade(t, otherPodGoesOn, hub)
	set.upgrade(t, func(int) {}, hub, values(ordersValues), values(rekeyedValues))

	sent := stop()
	until(t, "every copy has an output", func() bool {
		return count("clean."+id+".as2")+count("clean."+orders)+count("duplicates."+id) == 4*sent
	})
	require.Equal(t, []int{sent, sent}, []int{count("clean." + id + ".as2"), count("clean." + orders)})
	t.Logf("%d messages in each topic, each sent twice", sent)
}
