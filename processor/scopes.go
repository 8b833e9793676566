package processor

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
	"dedupledger/topics"
)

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
	vec  *prometheus.CounterVec // nil if disabled
	most int

	mu    sync.Mutex
	pairs map[string]byVerdict // by scope
	other byVerdict
}

type byVerdict [ledger.Invalid + 1]prometheus.Counter

// newScopeCounters tracks up to most pairs. Zero disables the metric.
func newScopeCounters(f factory, most int) *scopeCounters {
	if most <= 0 {
		return &scopeCounters{}
	}
	c := &scopeCounters{
		vec: f.counter("dedup_scope_messages_total", "Raw records and API calls by tenant, flow and verdict; pairs beyond metrics.scopes count as other.",
			"tenant", "flow", "status"),
		most: most, pairs: map[string]byVerdict{},
	}
	c.other = c.initSeries(otherScope, otherScope)
	return c
}

func (c *scopeCounters) initSeries(tenant, flow string) (series byVerdict) {
	for v := ledger.New; v <= ledger.Invalid; v++ {
		series[v] = c.vec.WithLabelValues(tenant, flow, v.String())
	}
	return series
}

// add counts the committed verdicts of one scope.
func (c *scopeCounters) add(account string, counts *verdicts) {
	if c.vec == nil {
		return
	}
	of := c.of(account)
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
