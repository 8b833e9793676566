package processor

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Counters holds the counters of messages, by verdict, outcome and scope. The filter
// and the API share one set, so a flow's duplicate ratio covers both.
type Counters struct {
	all      byVerdict
	outcomes [ledger.OutcomeUnreadable + 1]prometheus.Counter
	scopes   *scopeCounters
}

// NewCounters registers the counters at 0. scopes limits the number of tenant/flow
// label pairs; 0 disables the per-scope metric.
func NewCounters(reg prometheus.Registerer, scopes int) *Counters {
	f := factory{reg}
	c := &Counters{scopes: newScopeCounters(f, scopes)}
	all := f.counter("dedup_messages_total", "Raw records and API calls by verdict; records are counted after the commit.", "status")
	for v := ledger.New; v <= ledger.Invalid; v++ {
		c.all[v] = all.WithLabelValues(v.String())
	}
	outcomes := f.counter("dedup_outcomes_total", "Raw records and API calls by outcome: delivered, new version, resend, review or unreadable.", "outcome")
	for o := range ledger.OutcomeUnreadable + 1 {
		c.outcomes[o] = outcomes.WithLabelValues(o.String())
	}
	return c
}

// Count counts one verdict for a scope (tenant:flow).
func (c *Counters) Count(account string, v ledger.Verdict) { c.CountReason(account, v, "") }

// CountReason is Count for a verdict with a reason code.
func (c *Counters) CountReason(account string, v ledger.Verdict, reason string) {
	c.outcomes[ledger.OutcomeOf(v, reason)].Inc()
	var one verdicts
	one[v] = 1
	c.add(account, &one)
}

func (c *Counters) add(account string, counts *verdicts) {
	c.scopes.add(account, counts)
	counts.each(func(v ledger.Verdict, n float64) { c.all[v].Add(n) })
}

// Label values for records without a label pair of their own.
const (
	otherScope  = "other" // the limit of pairs was reached
	unreadScope = "?"     // the record key is not tenant:flow
)

// scopeCounters is dedup_scope_messages_total. Producers choose the scopes, so
// only the first pairs seen get a series and the rest count as "other". dedup_hour
// has the exact figures. All verdicts of a pair start at 0, so that their first
// increase is visible.
type scopeCounters struct {
	vec      *prometheus.CounterVec // nil if disabled
	versions *prometheus.CounterVec
	most     int

	mu    sync.Mutex
	pairs map[string]byVerdict // by scope
	other byVerdict
}

// newVersions is the index that no verdict has. A scope's counts use it for that part of DRIFT.
const newVersions = 0

type byVerdict [ledger.Invalid + 1]prometheus.Counter

// newScopeCounters tracks up to most pairs. Zero disables the metric.
func newScopeCounters(f factory, most int) *scopeCounters {
	if most <= 0 {
		return &scopeCounters{}
	}
	c := &scopeCounters{
		vec: f.counter("dedup_scope_messages_total", "Raw records and API calls by tenant, flow and verdict; pairs beyond metrics.scopes count as other.",
			"tenant", "flow", "status"),
		versions: f.counter("dedup_scope_versions_total", "The DRIFT records of dedup_scope_messages_total that were delivered as new versions.", "tenant", "flow"),
		most:     most, pairs: map[string]byVerdict{},
	}
	c.other = c.initSeries(otherScope, otherScope)
	return c
}

func (c *scopeCounters) initSeries(tenant, flow string) (series byVerdict) {
	for v := ledger.New; v <= ledger.Invalid; v++ {
		series[v] = c.vec.WithLabelValues(tenant, flow, v.String())
	}
	series[newVersions] = c.versions.WithLabelValues(tenant, flow)
	return series
}

// add counts the committed verdicts of one scope.
func (c *scopeCounters) add(account string, counts *verdicts) {
	if c.vec == nil {
		return
	}
	of := c.of(account)
	of[newVersions].Add(float64(counts[newVersions]))
	counts.each(func(v ledger.Verdict, n float64) { of[v].Add(n) })
}

func (c *scopeCounters) of(account string) byVerdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	of, known := c.pairs[account]
	switch {
	case known:
		return of
	case len(c.pairs) >= c.most:
		return c.other
	}
	tenant, flow := unreadScope, unreadScope
	if s, err := topics.ParseScope(account); err == nil {
		tenant, flow = s.Tenant, s.Flow
	}
	of = c.initSeries(tenant, flow)
	c.pairs[account] = of
	return of
}
