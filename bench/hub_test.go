package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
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

var baseBuild = flag.String("base", "0.10.0", "the build that the benchmarks of a hub compare the working tree with")

// hub is a build as `dedup init` sets it up, with a consumer of clean.
type hub struct {
	*instance
	b     *testing.B
	clean *kgo.Client
	run   *rig.Process
	sent  int64 // files that measure has sent
}

// hubBuilds starts the servers, and returns the base and the working tree.
func hubBuilds(b *testing.B) (*stage, []build) {
	b.Helper()
	b.Chdir("..")
	base, err := findBuild(b.Context(), *baseBuild)
	require.NoError(b, err)
	s, err := newStage(b.Context(), &options{})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, s.close()) })
	base.path, err = s.compile(b.Context(), base)
	require.NoError(b, err)
	return s, []build{base, {name: "working tree", path: s.binary}}
}

func newHub(b *testing.B, s *stage, of build, env ...string) *hub {
	b.Helper()
	s = s.sub(strconv.FormatInt(time.Now().UnixMilli(), 36))
	h := &hub{instance: &instance{stage: s, build: of, names: rig.ID(s.id)}, b: b}
	require.NoError(b, s.makeTopic(b.Context(), s.raw))
	require.NoError(b, h.install(b.Context(), workload{extract: true}))
	require.NoError(b, s.awaitTopic(b.Context(), h.intake(), partitions))
	var err error
	h.program = h.program.With(env...)
	h.clean, err = s.consumer(h.names.Clean(s.id))
	require.NoError(b, err)
	b.Cleanup(func() {
		h.clean.Close()
		if h.run != nil {
			_ = h.run.Kill() // it has usually ended
		}
		h.remove(context.WithoutCancel(b.Context()))
	})
	return h
}

func (h *hub) intake() string { return "intake." + h.stage.raw }

func (h *hub) start() {
	var err error
	h.run, err = h.program.Start(h.file(".log"), "run")
	require.NoError(h.b, err)
}

func (h *hub) stop() { require.NoError(h.b, h.run.Terminate(h.b.Context())) }

func (h *hub) send(topic, scope string, value []byte, headers ...kgo.RecordHeader) {
	r := &kgo.Record{Topic: topic, Key: []byte(scope), Value: value, Headers: headers}
	r.Partition = topics.Partition(r.Key, 0, 0, partitions)
	h.stage.client.Produce(h.b.Context(), r, func(_ *kgo.Record, err error) {
		if err != nil {
			h.b.Error(err)
		}
	})
}

// receive waits for n records in clean, and returns how many milliseconds each took, sorted.
func (h *hub) receive(n int) (waits []float64) {
	for len(waits) < n {
		ctx, cancel := context.WithTimeout(h.b.Context(), stuckAfter)
		fetches := h.clean.PollFetches(ctx)
		cancel()
		if err := fetches.Err(); err != nil {
			h.b.Fatalf("%d of %d records: %v\n%s", len(waits), n, err, h.run.Log())
		}
		fetches.EachRecord(func(r *kgo.Record) { waits = append(waits, float64(time.Since(r.Timestamp).Milliseconds())) })
	}
	require.Len(h.b, waits, n)
	slices.Sort(waits)
	return waits
}

// serversCPU returns the CPU time of all descendants of this process: the filter and its three servers.
func serversCPU(b *testing.B) (sum time.Duration) {
	b.Helper()
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	require.NoError(b, err)
	parents := map[int]int{}
	for _, path := range stats {
		text, _ := os.ReadFile(path) // the process may have ended
		if fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])); len(fields) > 1 {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			parents[pid], _ = strconv.Atoi(fields[1])
		}
	}
	for pid, above := range parents {
		for above > 1 && above != os.Getpid() {
			above = parents[above]
		}
		if used, err := rig.CPUOf(pid); err == nil && above == os.Getpid() {
			sum += used
		}
	}
	return sum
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
