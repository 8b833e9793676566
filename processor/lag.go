package processor

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// lagCollector exports dedup_oldest_unprocessed_seconds and dedup_lag_records. It
// computes the age at scrape time, so the age keeps growing while PostgreSQL is
// down and the loop makes no progress.
type lagCollector struct {
	oldest, lag *prometheus.Desc

	group groupWatch

	mu    sync.Mutex
	parts map[topicPartition]age
}

type age struct {
	since time.Time // timestamp of the oldest in-flight record; zero if caught up
	lag   int64     // records behind the last stable offset
}

func newLagCollector(reg prometheus.Registerer) *lagCollector {
	labels := []string{"topic", "partition"}
	a := &lagCollector{
		oldest: prometheus.NewDesc("dedup_oldest_unprocessed_seconds", "Age of the oldest fetched, uncommitted record, or how long records have waited in a partition that no filter fetches; 0 when caught up.", labels, nil),
		lag:    prometheus.NewDesc("dedup_lag_records", "Offsets between the last commit and the last stable offset; a transaction marker counts as one.", labels, nil),
		parts:  map[topicPartition]age{},
	}
	reg.MustRegister(a)
	return a
}

// Describe implements prometheus.Collector.
func (a *lagCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- a.oldest
	ch <- a.lag
}

// Collect implements prometheus.Collector.
func (a *lagCollector) Collect(ch chan<- prometheus.Metric) {
	a.mu.Lock()
	defer a.mu.Unlock()
	ages := a.group.stalledFor(time.Now())
	for w, g := range a.parts {
		var fetched time.Duration
		if !g.since.IsZero() {
			fetched = time.Since(g.since)
		}
		ages[w] = max(ages[w], fetched)
		// Only the owner exports the lag, which is summed over processes.
		ch <- prometheus.MustNewConstMetric(a.lag, prometheus.GaugeValue, float64(g.lag), w.topic, strconv.Itoa(int(w.partition)))
	}
	for w, d := range ages {
		ch <- prometheus.MustNewConstMetric(a.oldest, prometheus.GaugeValue, d.Seconds(), w.topic, strconv.Itoa(int(w.partition)))
	}
}

// inFlight records the oldest timestamp and the lag of each partition in a batch. A redelivery
// keeps the earlier values.
func (a *lagCollector) inFlight(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, run := range runs(b.items) {
		w := run[0].part.topicPartition
		if first := run[0].rec; a.parts[w].since.IsZero() {
			a.parts[w] = age{since: first.Timestamp, lag: max(0, run[0].part.logEnd-first.Offset)}
		}
	}
}

// done updates the lag after a commit.
func (a *lagCollector) done(b *batch) {
	ends := b.ends()
	a.mu.Lock()
	defer a.mu.Unlock()
	for p, end := range ends {
		a.parts[p.topicPartition] = age{lag: max(0, p.logEnd-end.Offset)}
	}
}

// settle resets the age of the running partitions in which no record waits. A commit that
// reported an error and succeeded leaves one behind.
func (a *lagCollector) settle(parts map[topicPartition]*part, idle bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for w, p := range parts {
		lag := max(0, p.logEnd-p.Committed().Offset)
		nothingWaits := idle || lag == 0
		if p.phase == running && nothingWaits {
			a.parts[w] = age{lag: lag}
		}
	}
}

// forget drops the series of a revoked partition.
func (a *lagCollector) forget(w topicPartition) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.parts, w)
}
