package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
)

const changeStreamRule = `- {match: "shop:orders", extractors: [debezium], window_clock: record}`

// rowChange is a change of the row that tombstone deletes, as one run of the connector sends it.
func rowChange(op string, lsn, value, run int) *kgo.Record {
	r := tombstone()
	r.Value = fmt.Appendf(nil, `{"op":%q,"after":{"v":%d},"source":{"connector":"postgresql","lsn":%d},"ts_ms":%d}`, op, value, lsn, run)
	r.Headers = []kgo.RecordHeader{{Key: "__debezium.context.runId", Value: fmt.Append(nil, run)}}
	return r
}

// The filter is killed between each record and the earlier one that its key depends on.
//
//suite:full
func TestAChangeStreamContinuesAfterEachKill(t *testing.T) {
	t.Parallel()
	copied := func(from, to, run int) (rows []*kgo.Record) {
		for v := from; v < to; v++ {
			rows = append(rows, rowChange("c", 20, v, run))
		}
		return rows
	}
	const rows = changes.Reach + 10
	require.Equal(t, slices.Concat(slices.Repeat([]string{"NEW"}, rows+3), slices.Repeat([]string{"SEEN"}, 33)), verdictsBetweenKills(t, [][]*kgo.Record{
		{rowChange("d", 10, 0, 1)},
		append([]*kgo.Record{tombstone()}, copied(0, rows, 1)...),
		append(copied(rows, rows+1, 1), rowChange("d", 10, 0, 2)),
		append([]*kgo.Record{tombstone()}, copied(0, 30, 2)...),
		{tombstone()}, // a producer's retry
	}))
}

// The topic begins after the first change, which the connector then repeats.
//
//suite:full
func TestLaterChangesPassAgainAfterAnOldOne(t *testing.T) {
	t.Parallel()
	log := func(run int) []*kgo.Record {
		deletion, end := rowChange("d", 20, 0, run), tombstone()
		end.Headers = deletion.Headers
		return []*kgo.Record{rowChange("u", 10, 1, run), deletion, end, rowChange("c", 30, 2, run)}
	}
	last, restartedTask := rowChange("u", 40, 3, 3), append(log(4), rowChange("u", 40, 3, 4))
	for _, r := range restartedTask {
		r.Headers = last.Headers
	}
	want := strings.Fields("NEW NEW NEW  NEW NEW NEW NEW  SEEN SEEN SEEN SEEN NEW  SEEN SEEN SEEN SEEN SEEN")
	require.Equal(t, want, verdictsBetweenKills(t, [][]*kgo.Record{
		append(log(1)[1:], log(2)[0]), log(2)[1:2], slices.Concat(log(2)[2:], log(3), []*kgo.Record{last}, restartedTask),
	}))
}

// verdictsBetweenKills gives each list of records a filter of its own.
func verdictsBetweenKills(t *testing.T, lists [][]*kgo.Record) (verdicts []string) {
	t.Helper()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: changeStreamRule}), nil)
	var at []string
	for _, records := range lists {
		at = append(at, e.send(t, records...)...)
		f := e.start(t, 0)
		verdicts = e.verdicts(t, at...)
		f.kill(t)
	}
	return verdicts
}
