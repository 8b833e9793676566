package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

const (
	latencyRate   = 400 // messages a second
	latencyGap    = time.Second / latencyRate
	latencyWarmUp = 2 * latencyRate // messages that are not timed
)

// latencyLane is a program whose latency is measured.
type latencyLane struct {
	title, binary string
	sessions      int
	args          func(s *stage, h *rig.Hub) []string // nil for a build of dedup
	env           []string
	flood         int64     // records of another tenant that wait at the start
	p50, p99, cpu []float64 // by repetition; cpu is in cores, with the servers'
}

// start runs the lane's program on a hub's topics. A build of dedup also uses its ledger.
func (l *latencyLane) start(s *stage, h *rig.Hub) (*rig.Process, error) {
	if l.args != nil {
		return rig.Program{Path: l.binary, Env: l.env}.Start(h.File(".log"), l.args(s, h)...)
	}
	err := h.Start("run", l.env...)
	return h.Process, err
}

// filterLanes returns the working tree and the other builds, all with the same number of sessions.
func (s *stage) filterLanes(others []rig.Binary) (lanes []*latencyLane) {
	env := []string{"DEDUP_PROCESSOR_SESSIONS=" + strconv.Itoa(s.o.sessions)}
	for _, b := range s.withWorkingTree(others) {
		lanes = append(lanes, &latencyLane{title: b.Name, binary: b.Path, sessions: s.o.sessions, env: env})
	}
	return lanes
}

// otherLanes returns Kafka Streams and a copy, which shows what Kafka's transactions cost.
func (s *stage) otherLanes(built string) []*latencyLane {
	n := s.o.sessions
	return []*latencyLane{
		{
			title: "exactly-once copy", binary: s.self, sessions: n,
			args: func(s *stage, h *rig.Hub) []string { return s.copyArgs(h.ID.Clean(s.id), h.ID.Group()) },
		},
		{
			title: "Kafka Streams, untuned", binary: "java", sessions: runtime.NumCPU(), env: []string{plainJVM},
			args: func(s *stage, h *rig.Hub) []string {
				return s.streamsArgs(built, plainStreams, h.ID.Group(), s.raw, h.ID.Clean(s.id))
			},
		},
	}
}

// compareLatency runs the lanes in turn.
func (s *stage) compareLatency(ctx context.Context, o *peerOptions, others []rig.Binary) error {
	lanes := s.filterLanes(others)
	if slices.ContainsFunc(o.lanes, func(l lane) bool { return l.peer && l.name != floorLane }) {
		lanes = append(lanes, s.otherLanes(o.built)...)
	}
	// The broker's JIT compiler would take the CPU from whichever lane ran first.
	count, warm := traffic.Due(latencyRate, o.latencyFor), *lanes[0]
	if err := s.sub("warm").timeLane(ctx, &warm, 2*count); err != nil {
		return fmt.Errorf("warming up the broker: %w", err)
	}
	if err := s.timeLanes(ctx, lanes, o.repeat, count); err != nil {
		return err
	}
	printHead(os.Stdout, fmt.Sprintf("From produce to clean at %d messages/s for %s", latencyRate, o.latencyFor),
		"Program", "p50, ms", "p99, ms", "Cores, with the servers")
	for _, l := range lanes {
		printRow(os.Stdout, l.title, withRange("%.1f", l.p50), withRange("%.1f", l.p99), withRange("%.2f", l.cpu))
	}
	return nil
}

func (s *stage) timeLanes(ctx context.Context, lanes []*latencyLane, repeat int, count int64) error {
	for n := range repeat {
		for i := range lanes {
			l := lanes[(i+n)%len(lanes)]
			if err := s.sub(fmt.Sprintf("l%d%d", n, i)).timeLane(ctx, l, count); err != nil {
				return fmt.Errorf("latency of %s: %w", l.title, err)
			}
			say("latency of %s: p50 %.1f ms, p99 %.1f ms", l.title, l.p50[n], l.p99[n])
		}
	}
	return nil
}

// timeLane starts the lane's program, times count messages and adds the figures to l.
func (s *stage) timeLane(ctx context.Context, l *latencyLane, count int64) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(count)*latencyGap+rig.StuckAfter)
	defer cancel()
	if err := s.makeTopic(ctx, s.raw); err != nil {
		return err
	}
	defer s.DropTopics(ctx, s.raw)
	o := s.plainHub(s.id+"-1", s.id, partitions)
	if l.args == nil {
		o.Dedup = l.binary
	}
	h, err := s.Install(ctx, o)
	if err != nil {
		return err
	}
	defer h.Remove(ctx)
	if err := s.produceFlood(ctx, l.flood); err != nil {
		return err
	}
	child, err := l.start(s, h)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, child.Kill()) }()
	if err := child.Until(ctx, func() bool { return s.balanced(ctx, h.ID.Group(), l.sessions) }); err != nil {
		return fmt.Errorf("waiting for the group to balance: %w; the program logged:\n%s", err, child.Log())
	}
	before, err := cpuWithServers(child.PID())
	if err != nil {
		return err
	}
	began := time.Now()
	ms, err := s.timeMessages(ctx, h.ID.Clean(s.id), count)
	if err != nil {
		return err
	}
	if l.flood > 0 && s.Committed(ctx, h.ID.Group()) >= l.flood {
		return errors.New("the flood ended too early: raise -messages")
	}
	after, err := cpuWithServers(child.PID())
	slices.Sort(ms)
	l.p50, l.p99 = append(l.p50, median(ms)), append(l.p99, ms[len(ms)*99/100])
	l.cpu = append(l.cpu, (after-before).Seconds()/time.Since(began).Seconds())
	return err
}

// cpuWithServers returns the CPU time of a process, the broker, PostgreSQL and Redis.
func cpuWithServers(pid int) (time.Duration, error) {
	u, err := rig.UsageOf(pid)
	for _, used := range readServerCPU(pid) {
		u.CPU += time.Duration(used) * time.Microsecond
	}
	return u.CPU, err
}

// balanced reports whether every session has its share of the partitions.
func (s *stage) balanced(ctx context.Context, group string, sessions int) bool {
	described, err := s.Admin.DescribeGroups(ctx, group)
	g := described[group]
	return err == nil && g.State == "Stable" && len(g.Members) == sessions && len(g.AssignedPartitions()[s.raw]) == partitions
}

// timeMessages times each message from when it was due until a read_committed
// consumer has it.
func (s *stage) timeMessages(ctx context.Context, clean string, count int64) (ms []float64, err error) {
	cl, err := s.consumer(clean, kgo.DefaultProduceTopic(s.raw), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	cl.PauseFetchPartitions(map[string][]int32{clean: {s.floodPartition()}})
	began := time.Now()
	due := func(n int64) time.Time { return began.Add(time.Duration(n) * latencyGap) }
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		var first kgo.FirstErrPromise
		load := workload{size: valueSize, scopes: scopes}
		for n := int64(0); n < latencyWarmUp+count && ctx.Err() == nil; n++ {
			time.Sleep(time.Until(due(n)))
			cl.Produce(ctx, load.record(s.flows, n), first.Promise())
		}
		return first.Err()
	})
	g.Go(func() error {
		for int64(len(ms)) < count {
			fetches := cl.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				return fmt.Errorf("reading %s: %w", clean, err)
			}
			for r := range fetches.RecordsAll() {
				if n := numberOf(r.Value); n >= latencyWarmUp {
					ms = append(ms, 1000*time.Since(due(n)).Seconds())
				}
			}
		}
		return nil
	})
	err = g.Wait()
	return ms, err
}
