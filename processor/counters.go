package processor

import (
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
)

// Counters holds dedup_messages_total and dedup_scope_messages_total. The filter
// and the API share one set, so a flow's duplicate ratio covers both.
type Counters struct {
	all    byVerdict
	scopes *scopeCounters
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
	return c
}

// Count counts one verdict for a scope (tenant:flow).
func (c *Counters) Count(account string, v ledger.Verdict) {
	var one verdicts
	one[v] = 1
	c.add(account, &one)
}

func (c *Counters) add(account string, counts *verdicts) {
	c.scopes.add(account, counts)
	counts.each(func(v ledger.Verdict, n float64) { c.all[v].Add(n) })
}
