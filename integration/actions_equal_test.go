package integration

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

var retryItems = flag.Int("retry-items", 60, "review items of each format in TestOneActivationClosesTheRetries")

const (
	realChanges   = 20 // of each format
	stampedSchema = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"total","type":"long"},{"name":"sentAt","type":"long"}]}`
	stampedFlows  = `- {match: "acme:json", hash_ignore: []}
- {match: "acme:xml", hash_ignore: []}
- {match: "shop:orders", extractors: [json], json_pointers: [/id], hash_ignore: []}`
)

// retrying sends each order as JSON to a topic of topics.ids, as XML with a dedup-key, and as Avro to an existing
// topic. Each copy has a new time.
type retrying struct {
	*existing
	sent int64
}

// send returns the addresses of the records.
func (r *retrying) send(ctx context.Context, total int64, ids ...int) ([]string, error) {
	var all []*kgo.Record
	for _, id := range ids {
		avro := []byte{0, 0, 0, 0, 4}
		for _, field := range []int64{int64(id), total, r.sent} {
			avro = binary.AppendVarint(avro, field)
		}
		json := fmt.Appendf(nil, `{"id":%d,"total":%d,"sentAt":%d}`, id, total, r.sent)
		xml := fmt.Appendf(nil, `<Event><Id>%d</Id><Total>%d</Total><SentAt>%d</SentAt></Event>`, id, total, r.sent)

		partition := int32(id % r.partitions)
		key := []kgo.RecordHeader{{Key: "dedup-key", Value: fmt.Append(nil, id)}}
		all = append(all,
			&kgo.Record{Topic: r.raw[1], Partition: partition, Key: []byte("acme:json"), Value: json},
			&kgo.Record{Topic: r.raw[0], Partition: partition, Key: []byte("acme:xml"), Value: xml, Headers: key},
			&kgo.Record{Topic: r.source, Partition: partition, Value: avro})
		r.sent += 3
	}

	err := r.client.ProduceSync(ctx, all...).FirstErr()
	var at []string
	for _, rec := range all {
		at = append(at, fmt.Sprintf("%s/%d/%d", rec.Topic, rec.Partition, rec.Offset))
	}
	return at, err
}

func (r *retrying) feed(t *testing.T, total int64, ids ...int) []string {
	t.Helper()
	at, err := r.send(t.Context(), total, ids...)
	require.NoError(t, err)
	r.awaitSQL(t, `select sum(count) = $1::bigint from dedup_hour`, r.sent)
	return at
}

// activate returns what the command prints.
func (o *operated) activate(t *testing.T, args ...string) string {
	t.Helper()
	return o.command(t, nil, append([]string{"config", "activate", "--reason", "test"}, args...)...)
}

// awaitCompared waits until each open item is known to differ under a hash_ignore, and returns their addresses.
func (o *operated) awaitCompared(t *testing.T) []string {
	t.Helper()
	o.awaitSQL(t, `select not exists (select from dedup_comparison where hash_rules not like '%-%')`)
	return ask[[]string](t, o.bundle, `select array(select concat_ws('/', p.topic, p.partition, s.origin_offset)
		from dedup_sighting s join dedup_position p on (p.topic_id, p.partition) = (s.origin_topic, s.origin_partition) where s.state = 'open')`)
}

func (o *operated) status(t *testing.T) string {
	t.Helper()
	return o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "status").stdout
}

//suite:full
func TestOneActivationClosesTheRetries(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Hub: true, Topics: []string{"xml", "json"}, Partitions: 2, NoTopics: true, Flows: stampedFlows})
	r := &retrying{existing: withExistingTopic(t, b, nil)}
	r.edit(t, "topics:\n", "topics:\n  ids: {"+r.raw[1]+": /id}\n")
	r.registry.SeedSchema("orders-value", 3, 4, sr.Schema{Schema: stampedSchema})
	r.f = r.start(t, 0)

	ids := rand.New(rand.NewPCG(1, 2)).Perm(*retryItems)
	r.feed(t, 100, ids...)
	changed := r.feed(t, 120, ids[:realChanges]...)
	retried := ids[realChanges:]
	rand.New(rand.NewPCG(3, 4)).Shuffle(len(retried), func(i, j int) { retried[i], retried[j] = retried[j], retried[i] })
	r.feed(t, 100, retried...)

	for _, path := range []string{"/sentAt", "/Event/SentAt", "/sentAt"} {
		r.edit(t, "hash_ignore: []", "hash_ignore: ["+path+"]")
	}
	require.Contains(t, r.activate(t, "--dry-run"), fmt.Sprintf(" %d open review item", 3**retryItems))

	// New orders and retries of old and new ones go on during the activation.
	orders := len(ids)
	stop := make(chan struct{})
	var traffic sync.WaitGroup
	var failure error
	traffic.Go(func() {
		for ; failure == nil && !isClosed(stop); orders++ {
			_, failure = r.send(t.Context(), 100, orders, orders, retried[orders%len(retried)])
		}
	})
	r.activate(t)
	r.awaitSQL(t, `select exists (select from dedup_action where kind = 'close')`)
	close(stop)
	traffic.Wait()
	require.NoError(t, failure)

	r.feed(t, 100, orders, orders, orders-1)
	require.ElementsMatch(t, changed, r.awaitCompared(t))
	r.feed(t, 100, ids...)
	require.ElementsMatch(t, changed, r.awaitCompared(t))

	for _, clean := range []string{r.clean[0], r.clean[1], r.output} {
		until(t, "each order once in "+clean, func(context.Context) (bool, error) { return len(r.committed(t, clean)) == orders+1, nil })
	}
	until(t, "a status without work", func(context.Context) (bool, error) { return !strings.Contains(r.status(t), "to compare"), nil })
}
