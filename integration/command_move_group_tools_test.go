//go:build tools

package integration

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

// A librdkafka consumer reads the source, then clean, then the source again, while orders and
// their copies keep arriving.
func TestPythonConsumerMovesUnderLoad(t *testing.T) {
	// Not parallel: the sender does not wait for the filter.
	b, flags := newPlainBundle(t)
	source, group := b.plainTopic(t, "orders", nil), "billing-"+b.id
	b.command(t, nil, slices.Concat([]string{"init", source, "--id", "/id", b.ownPattern()}, flags)...)
	b.start(t, 0)

	var sent []string // the first copies, which are all that clean gets
	load, stop := context.WithCancel(t.Context())
	defer stop()
	var producer errgroup.Group
	producer.Go(func() error {
		for tick := time.Tick(5 * time.Millisecond); load.Err() == nil; <-tick {
			var records []*kgo.Record
			for n := range int32(3) {
				id := len(sent)
				sent = append(sent, fmt.Sprintf(`{"id":%d}`, id))
				records = append(records, &kgo.Record{Topic: source, Partition: n, Value: []byte(sent[id])},
					&kgo.Record{Topic: source, Partition: n, Value: fmt.Appendf(nil, `{"id": %d}`, id)})
			}
			if err := b.client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
				return err
			}
		}
		return nil
	})
	var start kadm.Offsets // the consumer may stop before it has got a record of each partition
	for n := range int32(3) {
		start.AddOffset(source, n, 0, -1)
	}
	require.NoError(t, b.admin.CommitAllOffsets(t.Context(), group, start))
	var got []string
	consume := func(topic string, limit int64) (copies int) {
		out := runIn(t, b.dir, nil, pythonTool(t, "python"), inRepository(t, "integration/testdata/print_values.py"),
			strings.Join(b.brokers, ","), group, topic, strconv.FormatInt(limit, 10))
		for line := range strings.Lines(out) {
			if strings.HasPrefix(line, `{"id": `) {
				copies++
			} else if strings.HasPrefix(line, `{"id":`) {
				got = append(got, strings.TrimSpace(line))
			}
		}
		return copies
	}

	require.NotZero(t, consume(source, 501))
	b.command(t, nil, "topics", "move-group", group, source)
	require.Zero(t, consume("clean."+source, 500))
	b.command(t, nil, "topics", "move-group", group, source, "--back")
	stop()
	require.NoError(t, producer.Wait())

	committed, err := b.admin.FetchOffsets(t.Context(), group)
	require.NoError(t, err)
	left := int64(2 * len(sent))
	for _, o := range committed[source] {
		left -= o.At
	}
	consume(source, left)
	slices.Sort(sent)
	slices.Sort(got)
	require.Equal(t, sent, got)
	t.Logf("%d orders, each once", len(got))
}
