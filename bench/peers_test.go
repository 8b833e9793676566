package main

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/released"
)

func TestWorkloadsMatchTheirDescription(t *testing.T) {
	t.Parallel()
	flows := traffic.Flows()
	for _, w := range allWorkloads(1000, 1000, 12_000) {
		if w.format != "" {
			continue
		}
		messages, keys := map[int64]bool{}, map[string]bool{}
		for n := range w.numbers() {
			r := w.record(flows, n)
			require.Len(t, r.Value, w.size)
			require.Equal(t, n, numberOf(r.Value))
			require.Equal(t, w.extract, r.Headers == nil)
			messages[n], keys[string(r.Key)] = true, true
		}
		require.Len(t, messages, int(w.records*(10-w.resends)/10), w.name)
		require.Len(t, keys, int(w.scopes), w.name)
	}
}

func TestEachKeyIsResentOnce(t *testing.T) {
	t.Parallel()
	require.Equal(t, []int64{0, 1, 2, 0, 1, 2}, slices.Collect(workload{records: 6, once: true}.numbers()))
}

func TestOrdersFillAllPartitions(t *testing.T) {
	t.Parallel()
	used := map[int32]bool{}
	for n := range int64(200) {
		customer := fmt.Sprint("cust-", n)
		plain := workload{size: valueSize, format: formatJSON}.order(n, customer)
		packed := workload{size: valueSize, format: formatAvro}.order(n, customer)
		require.Len(t, plain.Value, valueSize)
		require.Equal(t, []int64{n, n}, []int64{numberOf(plain.Value), numberOf(packed.Value)})
		used[plain.Partition] = true
	}
	require.Len(t, used, partitions)
}

func TestChangesAreResentWithAnotherTime(t *testing.T) {
	t.Parallel()
	for _, n := range []int64{0, 99_999_999} {
		value := workload{size: valueSize, format: formatDebezium}.change(n).Value
		require.Len(t, value, valueSize)
		require.Equal(t, n, numberOf(value))
		require.NotEqual(t, value, restarted(value))
	}
}

func TestTallyFindsEachDefect(t *testing.T) {
	t.Parallel()
	w, flows := workload{size: valueSize, scopes: scopes}, traffic.Flows()
	var sums []uint32
	for n := range int64(5) {
		sums = append(sums, checksum(w.record(flows, n)))
	}
	got := newTally(sums)
	for _, n := range []int64{0, 1, 1, 5} {
		got.add(w.record(flows, n))
	}
	changed := w.record(flows, 2)
	changed.Value[100]++
	got.add(changed)
	require.EqualError(t, got.err(), "wrong output: 3 lost, 1 doubled, 2 altered")
}

func TestFailedLaneIsReportedWithoutARate(t *testing.T) {
	t.Parallel()
	at := func(rate float64) trialResult { return trialResult{PerSecond: rate} }
	lanes, load := allLanes(), allWorkloads(1, 1, 1)[0]
	results := []laneResult{
		{lane: lanes[0], trials: []trialResult{at(9000), at(1000), at(3000)}},
		{lane: lanes[1], err: errors.New("did not start\nits log")},
		{lane: lanes[2], trials: []trialResult{at(2000), at(2000), at(1000)}},
	}
	var table strings.Builder
	printTable(&table, load, results)
	require.Contains(t, table.String(), "| dedup-ledger | 3,000 | 1,000 to 9,000 | 1.00 (1.00 to 1.00) |")
	require.Contains(t, table.String(), "| Kafka Streams, same job | failed: did not start |\n")
	require.Contains(t, table.String(), "| 1,000 to 2,000 | 3.00 (0.50 to 4.50) |", "the ratios are those of each round")

	var svg struct {
		Text []string `xml:"text"`
	}
	require.NoError(t, xml.Unmarshal(chart(load, results, nil, 0), &svg))
	require.Equal(t, []string{"dedup-ledger", "3,000", "Kafka Streams, same job", "failed", "Kafka Streams, plain", "2,000"}, svg.Text[1:7])
	require.Contains(t, string(chart(load, results, results, 30_000)), "; kill -9 on 30,000 records")
}

func TestPeerOptions(t *testing.T) {
	t.Parallel()
	o, err := parsePeers(strings.Fields("-workloads scopes -lanes bento,filter -other-messages 50000"), io.Discard)
	require.NoError(t, err)
	require.Equal(t, allWorkloads(0, 0, 50_000)[6:7], o.workloads)
	require.Len(t, o.lanes, 2)
	require.False(t, o.latency)
	require.Zero(t, o.rows)
	require.Empty(t, o.also)

	o, err = parsePeers(strings.Fields("-lanes filter,release"), io.Discard)
	require.NoError(t, err)
	require.Equal(t, []string{released.Last().Version}, o.also)

	for _, args := range []string{"-lanes flink", "-workloads base,", "-messages 5", "-repeat 0", "-rows 0", "-warm-up 5", "more"} {
		_, err := parsePeers(strings.Fields(args), io.Discard)
		require.Error(t, err, args)
	}
}

func TestOnlyTheFiltersMemoryIsLimited(t *testing.T) {
	t.Parallel()
	results := func(name string, peak float64) []laneResult {
		return []laneResult{{name: name, trials: []trialResult{{}, {Peak: peak}}}}
	}
	w := workload{name: "large"}
	require.NoError(t, w.checkMemory(results(filterLane, 255)))
	require.NoError(t, w.checkMemory(results("bento", 700)))
	require.ErrorContains(t, w.checkMemory(results(filterLane, 256)), "large")
}
