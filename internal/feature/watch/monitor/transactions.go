package monitor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
)

// rawPartition is topic and partition.
type rawPartition struct {
	topic  string
	number int32
}

func (p rawPartition) String() string { return p.topic + "/" + strconv.Itoa(int(p.number)) }

// parsePartition reads topic/partition, as processor.Status has it.
func parsePartition(s string) (rawPartition, error) {
	i := strings.LastIndexByte(s, '/')
	n, err := strconv.ParseInt(s[i+1:], 10, 32)
	if err != nil || i < 0 {
		return rawPartition{}, fmt.Errorf("%q is not of the form topic/partition", s)
	}
	return rawPartition{s[:i], int32(n)}, nil
}

// stall is a last stable offset that trails the log end.
type stall struct {
	offset int64
	unread int64 // records and markers from there to the end
	since  time.Time
}

// stalls tracks last stable offsets that an open producer transaction holds back. Lag
// metrics miss this, because read_committed consumers fetch nothing.
type stalls struct {
	desc *prometheus.Desc
	now  func() time.Time

	mu sync.Mutex
	at map[rawPartition]stall
}

func newStalls() *stalls {
	return &stalls{
		desc: prometheus.NewDesc("dedup_pinned_seconds",
			"Seconds that an open transaction has stalled the last stable offset.", []string{"topic", "partition"}, nil),
		now: time.Now, at: map[rawPartition]stall{},
	}
}

// Describe implements prometheus.Collector.
func (p *stalls) Describe(ch chan<- *prometheus.Desc) { ch <- p.desc }

// Collect exports one series per stalled partition.
func (p *stalls) Collect(ch chan<- prometheus.Metric) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for w, s := range p.at {
		ch <- prometheus.MustNewConstMetric(p.desc, prometheus.GaugeValue,
			p.now().Sub(s.since).Seconds(), w.topic, strconv.Itoa(int(w.number)))
	}
}

// update records the listed offsets. A stall keeps its start time while its offset is
// unchanged.
func (p *stalls) update(parts []rawPartition, stables, ends kadm.ListedOffsets) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := make(map[rawPartition]stall, len(p.at))
	for _, w := range parts {
		s, ok1 := stables.Lookup(w.topic, w.number)
		e, ok2 := ends.Lookup(w.topic, w.number)
		if !ok1 || !ok2 || s.Err != nil || e.Err != nil || s.Offset < 0 || s.Offset >= e.Offset {
			continue
		}
		at := stall{offset: s.Offset, unread: e.Offset - s.Offset, since: p.now()}
		if was, ok := p.at[w]; ok && was.offset == s.Offset {
			at.since = was.since
		}
		now[w] = at
	}
	p.at = now
}

// longerThan describes the stalls older than limit.
func (p *stalls) longerThan(limit time.Duration) (lines []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for w, s := range p.at {
		if age := p.now().Sub(s.since); age > limit {
			lines = append(lines, fmt.Sprintf("%s: an open transaction at offset %d has blocked %d offsets for %s", w, s.offset, s.unread, age.Round(time.Second)))
		}
	}
	slices.Sort(lines)
	return lines
}

// OpenTransactions reports producer transactions that block raw partitions.
type OpenTransactions struct {
	Kafka      OffsetLister
	Partitions func() []string // those this process consumes, as topic/partition
	Limit      time.Duration   // younger transactions are not reported
	Interval   time.Duration
	Registry   prometheus.Registerer
	Log        *slog.Logger
	// Report receives, once, the function that lists the blocked partitions.
	Report func(blocked func() []string)
}

// OffsetLister is the part of kadm.Client that OpenTransactions uses.
type OffsetLister interface {
	ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
}

// Run polls until ctx ends.
func (m *OpenTransactions) Run(ctx context.Context) {
	p := newStalls()
	m.Registry.MustRegister(p)
	m.Report(func() []string { return p.longerThan(m.Limit) })
	logged := false
	poll(ctx, m.Interval, func() {
		if err := p.refresh(ctx, m.Kafka, m.Partitions()); err != nil {
			m.Log.Debug("cannot check raw topics for open transactions", "error", err)
		}
		why := p.longerThan(m.Limit)
		if len(why) > 0 && !logged {
			m.Log.Warn("a transaction stays open on a raw topic; later records cannot be read", "partitions", why)
		}
		logged = len(why) > 0
	})
}

// refresh lists the last stable offsets, then the log ends, and records them.
func (p *stalls) refresh(ctx context.Context, adm OffsetLister, running []string) error {
	var parts []rawPartition
	var names []string
	for _, name := range running {
		w, err := parsePartition(name)
		if err != nil {
			return err
		}
		if parts = append(parts, w); !slices.Contains(names, w.topic) {
			names = append(names, w.topic)
		}
	}
	if len(names) == 0 {
		p.update(nil, nil, nil)
		return nil
	}
	stables, err1 := adm.ListCommittedOffsets(ctx, names...)
	ends, err2 := adm.ListEndOffsets(ctx, names...)
	if err := errors.Join(err1, err2); err != nil {
		return fmt.Errorf("listing offsets of %v: %w", names, err)
	}
	p.update(parts, stables, ends)
	return nil
}
