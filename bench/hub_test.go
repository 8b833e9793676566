package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
	"dedupledger/topics"
)

var (
	baseBuild       = flag.String("base", "0.10.0", "the build that the benchmarks of a hub compare the working tree with")
	measuredProgram = flag.String("program", "", "a dedup binary that they measure instead of the working tree")
)

// hub is a build as `dedup init` sets it up, with a consumer of clean.
type hub struct {
	*instance
	b     *testing.B
	clean *kgo.Client
	sent  int64 // files that measure has sent
}

// benchStage starts the servers for one benchmark.
func benchStage(b *testing.B) *stage {
	b.Helper()
	s, err := newStage(b.Context(), &options{program: *measuredProgram})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, s.Close()) })
	return s
}

// hubBuilds starts the servers, and returns the base and the working tree.
func hubBuilds(b *testing.B) (*stage, []rig.Binary) {
	b.Helper()
	b.Chdir("..")
	base, err := rig.FindBinary(b.Context(), *baseBuild)
	require.NoError(b, err)
	s := benchStage(b)
	base.Path, err = s.Compile(b.Context(), base)
	require.NoError(b, err)
	return s, []rig.Binary{base, {Name: "working tree", Path: s.Dedup}}
}

func newHub(b *testing.B, s *stage, of rig.Binary, env ...string) *hub {
	b.Helper()
	s = s.sub(strconv.FormatInt(time.Now().UnixMilli(), 36))
	h := &hub{instance: &instance{stage: s, build: of, names: rig.ID(s.id)}, b: b}
	b.Cleanup(func() { h.remove(b.Context()) })
	require.NoError(b, s.makeTopic(b.Context(), s.raw))
	require.NoError(b, h.install(b.Context(), workload{extract: true}))
	require.NoError(b, s.AwaitTopic(b.Context(), h.intake(), partitions))
	h.Program = h.Program.With(env...)

	var err error
	h.clean, err = s.consumer(h.ID.Clean(s.id))
	require.NoError(b, err)
	b.Cleanup(h.clean.Close)
	return h
}

func (h *hub) intake() string { return "intake." + h.stage.raw }

func (h *hub) start() { require.NoError(h.b, h.Start("run")) }

func (h *hub) stop() { require.NoError(h.b, h.Process.Terminate(h.b.Context())) }

func (h *hub) send(topic, scope string, value []byte, headers ...kgo.RecordHeader) {
	r := &kgo.Record{Topic: topic, Key: []byte(scope), Value: value, Headers: headers}
	r.Partition = topics.Partition(r.Key, 0, 0, partitions)
	h.stage.Kafka.Produce(h.b.Context(), r, func(_ *kgo.Record, err error) {
		if err != nil {
			h.b.Error(err)
		}
	})
}

// receive waits for n records in clean, and returns how many milliseconds each took, sorted.
func (h *hub) receive(n int) (waits []float64) {
	for len(waits) < n {
		ctx, cancel := context.WithTimeout(h.b.Context(), rig.StuckAfter)
		fetches := h.clean.PollFetches(ctx)
		cancel()
		if err := fetches.Err(); err != nil {
			h.b.Fatalf("%d of %d records: %v\n%s", len(waits), n, err, h.Process.Log())
		}
		fetches.EachRecord(func(r *kgo.Record) { waits = append(waits, float64(time.Since(r.Timestamp).Milliseconds())) })
	}
	require.Len(h.b, waits, n)
	slices.Sort(waits)
	return waits
}

// serversCPU returns the CPU time of all descendants of this process: the filter and its three servers.
func serversCPU(b *testing.B) time.Duration {
	b.Helper()
	used, err := rig.DescendantsCPU(os.Getpid())
	require.NoError(b, err)
	return used
}

// spreads collects the figures of several rounds.
type spreads map[string][]float64

func (s spreads) add(value float64, name ...any) {
	key := strings.TrimSpace(fmt.Sprintln(name...))
	s[key] = append(s[key], value)
}

// print shows each figure's median and range.
func (s spreads) print() {
	var lines []string
	for name, v := range s {
		slices.Sort(v)
		lines = append(lines, fmt.Sprintf("%-70s %.5g (%.5g to %.5g)", name, v[len(v)/2], v[0], v[len(v)-1]))
	}
	slices.Sort(lines)
	fmt.Println(strings.Join(lines, "\n"))
}
