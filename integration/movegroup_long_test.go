//go:build long

package integration

import (
	"context"
	"encoding/json"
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

	"dedupledger/client"
	"dedupledger/internal/devservices"
	"dedupledger/internal/movegroup"
	"dedupledger/topics/acl"
)

func TestMoveGroupAndRewind(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), nil)
	group, began := "billing-"+e.id, time.Now().Add(-time.Hour).Truncate(time.Second)
	e.allow(t, devservices.UserFilter, acl.Entry{Resource: acl.Group, Name: acl.Named(group), Operation: acl.Read})
	e.f = e.start(t, 0)
	var at []string
	for i := range int64(3) { // old records in three transactions: each order, and then a changed copy
		var sent []*kgo.Record
		for n := 10 * i; n < 10*i+10; n++ {
			sent = append(sent, &kgo.Record{Partition: 1, Timestamp: began.Add(time.Duration(n) * time.Second), Value: fmt.Appendf(nil, `{"id":%d,"n":%d}`, n/2, n)})
		}
		at = append(at, e.send(t, sent...)...)
		e.verdicts(t, at...)
	}
	hasRead := func(topic string, offset int64) {
		var o kadm.Offsets
		o.AddOffset(topic, 1, offset, -1)
		require.NoError(t, e.admin.CommitAllOffsets(t.Context(), group, o))
	}
	move := func(args ...string) int64 {
		var r movegroup.Report
		require.NoError(t, json.Unmarshal([]byte(e.command(t, nil, append([]string{"topics", "move-group", group, e.source, "-o", "json"}, args...)...)), &r))
		committed, err := e.admin.FetchOffsets(t.Context(), group)
		require.NoError(t, err)
		require.Equal(t, r.Offsets[1].Offset, committed[r.Offsets[1].Topic][1].At)
		return r.Offsets[1].Offset
	}
	clean := e.committed(t, e.output)

	hasRead(e.source, 13)
	require.Contains(t, e.command(t, nil, "topics", "move-group", group, e.output, "--dry-run"), "nothing was changed")
	require.Equal(t, clean[7].Offset, move())

	hasRead(e.output, clean[14].Offset)
	since := began.Add(24 * time.Second)
	byTime, err := e.admin.ListOffsetsAfterMilli(t.Context(), since.UnixMilli(), e.output)
	require.NoError(t, err)
	require.Less(t, byTime[e.output][1].Offset, clean[10].Offset, "Kafka stops at a transaction marker")
	require.Equal(t, clean[12].Offset, move("--rewind", since.Format(time.RFC3339)))
	require.Equal(t, clean[12].Offset, move("--rewind", "1s"), "never forward")
	require.EqualValues(t, 24, move("--back"))

	e.awaitSQL(t, `select max(w_offset) = 30 from dedup_position`)
	require.Equal(t, client.StateReleased, e.resent(t, "release", at[1]).State)
	refused := e.try(t, nil, "topics", "move-group", group, e.source)
	require.Equal(t, 1, refused.code)
	require.Contains(t, refused.stderr, "released or replayed "+at[1])
}

// A librdkafka consumer reads the source, then clean, then the source again, while orders and
// their copies keep arriving.
func TestPythonConsumerMovesUnderLoad(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	source, group := b.plainTopic(t, "orders", nil), "billing-"+b.id
	b.command(t, nil, slices.Concat([]string{"init", source, "--key", "/id"}, flags)...)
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
