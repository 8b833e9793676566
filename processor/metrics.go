package processor

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// metrics holds the filter's Prometheus metrics. Known label values start at 0, so
// that their first increase is visible.
type metrics struct {
	messages       *Counters
	invalid        *prometheus.CounterVec
	observed       *prometheus.CounterVec
	unkeyed        *prometheus.CounterVec
	bytes          *prometheus.CounterVec
	endToEnd       *prometheus.HistogramVec
	stages         *prometheus.HistogramVec
	records        prometheus.Histogram
	lastCommit     *prometheus.GaugeVec
	blockedParts   *prometheus.GaugeVec
	behindRecords  *prometheus.GaugeVec
	foreignTotal   *prometheus.CounterVec
	recoveredTotal *prometheus.CounterVec
	belowTotal     *prometheus.CounterVec
	gapTotal       *prometheus.CounterVec
	orphansTotal   *prometheus.CounterVec
	sessions       prometheus.Gauge
	rebuilds       *prometheus.CounterVec
	rebalances     prometheus.Counter

	mu           sync.Mutex
	blocked      map[int]map[[2]string]int
	lagCollector *lagCollector

	invalidTopics *invalidTopics
}

func newMetrics(p *Processor) *metrics {
	f := factory{p.cfg.Registry}
	m := &metrics{
		messages:       p.cfg.Counters,
		invalid:        f.counter("dedup_invalid_total", "INVALID records by reason code.", "code"),
		observed:       f.counter("dedup_observed_messages_total", "Duplicate or INVALID records sent to clean because their flow is in observe mode.", "status"),
		unkeyed:        f.counter("dedup_unkeyed_records_total", "Records without an ID that passed unfiltered (on_missing_key: pass).", "topic"),
		bytes:          f.counter("dedup_bytes_total", "Bytes of record values.", "direction"),
		endToEnd:       f.histogram("dedup_end_to_end_seconds", "Time from a raw record's timestamp to its commit.", prometheus.ExponentialBuckets(0.005, 2, 16), "topic"),
		stages:         f.histogram("dedup_batch_seconds", "Batch processing time by stage.", prometheus.ExponentialBuckets(0.001, 2, 14), "stage"),
		behindRecords:  f.gauge("dedup_ledger_behind_records", "Records committed in Kafka but missing from PostgreSQL; falls during recovery.", "topic", "partition"),
		lastCommit:     f.gauge("dedup_last_commit_timestamp_seconds", "Unix time of the session's last commit.", "session"),
		blockedParts:   f.gauge("dedup_held_partitions", "Blocked partitions, which are not consumed until the cause is fixed.", "topic", "reason"),
		foreignTotal:   f.counter("dedup_foreign_offsets_total", "Group offsets changed by another tool and ignored.", "topic"),
		recoveredTotal: f.counter("dedup_learned_records_total", "Records recovered from the output topics.", "topic"),
		belowTotal:     f.counter("dedup_below_committed_total", "Records read again below the committed position and skipped.", "topic"),
		gapTotal:       f.counter("dedup_gap_records_total", "Raw offsets that get no output, for example after retention or log truncation.", "topic"),
		orphansTotal:   f.counter("dedup_orphans_total", "Ledger rows closed because their record was lost before its commit; the next copy was NEW.", "topic"),
		rebuilds:       f.counter("dedup_session_rebuilds_total", "Client sessions rebuilt after an error.", "reason"),
		blocked:        map[int]map[[2]string]int{},
		lagCollector:   newLagCollector(p.cfg.Registry),
	}
	m.records = f.one(prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "dedup_batch_records", Help: "Records per batch.", Buckets: prometheus.ExponentialBuckets(1, 2, 15),
	})).(prometheus.Histogram)
	m.sessions = f.one(prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_sessions", Help: "Open Kafka client sessions."})).(prometheus.Gauge)
	m.rebalances = f.one(prometheus.NewCounter(prometheus.CounterOpts{Name: "dedup_rebalances_total", Help: "Rebalances that revoked partitions."})).(prometheus.Counter)
	f.one(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_ledger_blocked_seconds", Help: "How long PostgreSQL has been unavailable to the filter; 0 when available.",
	}, func() float64 { return p.Status().Retrying.Seconds() }))
	m.invalidTopics = f.one(newInvalidTopics(p.cfg.Fix)).(*invalidTopics)
	if m.messages == nil {
		m.messages = NewCounters(p.cfg.Registry, 0)
	}
	m.initSeries(p.cfg.FormatCodes)
	return m
}

// initSeries creates the series of all known label values.
func (m *metrics) initSeries(formatCodes []string) {
	for _, v := range []ledger.Verdict{ledger.Seen, ledger.Drift, ledger.Invalid} {
		m.observed.WithLabelValues(v.String())
	}
	for _, d := range []string{"in", "clean", "duplicates", "dead_letter"} {
		m.bytes.WithLabelValues(d)
	}
	for _, s := range []string{"poll", "decode", "register", "produce", "commit", "confirm"} {
		m.stages.WithLabelValues(s)
	}
	for _, c := range invalidCodes(formatCodes) {
		m.invalid.WithLabelValues(c)
	}
	for _, r := range []string{"end", "group"} {
		m.rebuilds.WithLabelValues(r)
	}
}

// invalidCodes lists every reason code of INVALID records.
func invalidCodes(formatCodes []string) []string {
	codes := []string{
		topics.CodeScopeMalformed, topics.CodeTenantMissing, topics.CodeTenantMismatch, topics.CodeFedByAPI, topics.CodeFlowUnknown,
		topics.CodeRecordTooLarge, topics.CodeOutputRejected, topics.CodeLedgerRejected, topics.CodeFileTooLarge, topics.CodeFileUnreadable,
		topics.CodeForwardedID,
	}
	return slices.Concat(codes, formatCodes, topics.ValueCodes(), topics.SplitCodes())
}

// rawTopic creates a topic's series at 0 when its first partition is assigned.
func (m *metrics) rawTopic(topic string) {
	for _, c := range []*prometheus.CounterVec{m.foreignTotal, m.recoveredTotal, m.belowTotal, m.gapTotal, m.orphansTotal, m.unkeyed} {
		c.WithLabelValues(topic)
	}
	m.endToEnd.WithLabelValues(topic)
}

func (m *metrics) stage(name string, d time.Duration) {
	m.stages.WithLabelValues(name).Observe(d.Seconds())
}
func (m *metrics) batchRecords(n int)          { m.records.Observe(float64(n)) }
func (m *metrics) rebalanced()                 { m.rebalances.Inc() }
func (m *metrics) foreign(topic string)        { m.foreignTotal.WithLabelValues(topic).Inc() }
func (m *metrics) belowCommitted(topic string) { m.belowTotal.WithLabelValues(topic).Inc() }
func (m *metrics) gap(topic string, n int64)   { m.gapTotal.WithLabelValues(topic).Add(float64(n)) }
func (m *metrics) orphan(topic string)         { m.orphansTotal.WithLabelValues(topic).Inc() }
func (m *metrics) recovered(topic string, n int) {
	m.recoveredTotal.WithLabelValues(topic).Add(float64(n))
}
func (m *metrics) rebuilt(reason string) { m.rebuilds.WithLabelValues(reason).Inc() }

// verdicts are counts by verdict.
type verdicts [ledger.Invalid + 1]int

func (c *verdicts) each(do func(v ledger.Verdict, n float64)) {
	for v := ledger.New; v <= ledger.Invalid; v++ {
		if c[v] > 0 {
			do(v, float64(c[v]))
		}
	}
}

// countByScope counts verdicts per scope. Records of a scope are usually adjacent,
// which saves most map lookups.
func (b *batch) countByScope() map[string]*verdicts {
	all := make(map[string]*verdicts, 8)
	var of *verdicts
	for i := range b.items {
		account := b.items[i].reg.TenantFlow
		if i == 0 || account != b.items[i-1].reg.TenantFlow {
			if of = all[account]; of == nil {
				of = new(verdicts)
				all[account] = of
			}
		}
		if of[b.items[i].verdict]++; b.items[i].correction() {
			of[newVersions]++
		}
	}
	return all
}

// committed counts a batch. Counting before the commit would count redeliveries
// twice.
func (m *metrics) committed(session int, b *batch, outs []*kgo.Record) {
	var bytes, observed verdicts // bytes is indexed by the verdict of the destination topic; 0 is input
	var endToEnd prometheus.Observer
	for i := range b.items {
		it := &b.items[i]
		m.messages.outcomes[ledger.OutcomeOf(it.verdict, it.reason)].Inc()
		if it.verdict == ledger.Invalid {
			m.invalid.WithLabelValues(it.reason).Inc()
		} else if it.reason == ledger.Unkeyed {
			m.unkeyed.WithLabelValues(it.rec.Topic).Inc()
		}
		switch {
		case it.observed():
			observed[it.verdict]++
			bytes[ledger.New] += len(outs[i].Value)
		case it.correction():
			bytes[ledger.New] += len(outs[i].Value)
		default:
			bytes[it.verdict] += len(outs[i].Value)
		}
		bytes[0] += len(it.rec.Value)
		if i == 0 || it.rec.Topic != b.items[i-1].rec.Topic {
			endToEnd = m.endToEnd.WithLabelValues(it.rec.Topic)
		}
		endToEnd.Observe(max(0, b.committed.Sub(it.rec.Timestamp).Seconds()))
	}
	observed.each(func(v ledger.Verdict, n float64) { m.observed.WithLabelValues(v.String()).Add(n) })
	for account, of := range b.countByScope() {
		m.messages.add(account, of)
	}
	m.bytes.WithLabelValues("in").Add(float64(bytes[0]))
	m.bytes.WithLabelValues("clean").Add(float64(bytes[ledger.New]))
	m.bytes.WithLabelValues("duplicates").Add(float64(bytes[ledger.Seen] + bytes[ledger.Drift]))
	m.bytes.WithLabelValues("dead_letter").Add(float64(bytes[ledger.Invalid]))
	m.lastCommit.WithLabelValues(strconv.Itoa(session)).SetToCurrentTime()
}

// behind sets the number of records left to recover. Zero drops the series.
func (m *metrics) behind(w topicPartition, records int64) {
	partition := strconv.Itoa(int(w.partition))
	if records <= 0 {
		m.behindRecords.DeleteLabelValues(w.topic, partition)
		return
	}
	m.behindRecords.WithLabelValues(w.topic, partition).Set(float64(records))
}

// partitions updates the blocked-partition gauge, summed over sessions.
func (m *metrics) partitions(session int, parts map[topicPartition]*part) {
	now := map[[2]string]int{}
	for _, p := range parts {
		if ph, reason, _ := p.seen(); ph == blocked {
			now[[2]string{p.topic, reason}]++
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.blocked[session]
	m.blocked[session] = now
	for k := range before {
		m.showBlocked(k)
	}
	for k := range now {
		m.showBlocked(k)
	}
}

func (m *metrics) showBlocked(k [2]string) {
	n := 0
	for _, h := range m.blocked {
		n += h[k]
	}
	m.blockedParts.WithLabelValues(k[0], k[1]).Set(float64(n))
}

// factory registers with the injected registerer.
type factory struct{ reg prometheus.Registerer }

func (f factory) one(c prometheus.Collector) prometheus.Collector {
	f.reg.MustRegister(c)
	return c
}

func (f factory) counter(name, help string, labels ...string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	f.reg.MustRegister(c)
	return c
}

func (f factory) gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	f.reg.MustRegister(g)
	return g
}

func (f factory) histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	h := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
	f.reg.MustRegister(h)
	return h
}
