package processor

import (
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
)

// Counters are dedup_messages_total and dedup_scope_messages_total. A process has one
// set for both gates, so that the repeat ratio of a flow is the same whichever feeds it.
type Counters struct {
	all    byVerdict
	scopes *scopeCounters
}

// NewCounters registers them, born at 0. scopes is how many tenant/flow pairs are told
// apart; with 0 there is no metric by scope.
func NewCounters(reg prometheus.Registerer, scopes int) *Counters {
	f := factory{reg}
	c := &Counters{scopes: newScopeCounters(f, scopes)}
	all := f.counter("dedup_messages_total", "Raw records and API calls by verdict; records are counted after the commit.", "status")
	for v := ledger.New; v <= ledger.Invalid; v++ {
		c.all[v] = all.WithLabelValues(v.String())
	}
	return c
}

// Count counts one verdict of an account (tenant:flow).
func (c *Counters) Count(account string, v ledger.Verdict) {
	var one verdicts
	one[v] = 1
	c.add(account, &one)
}

func (c *Counters) add(account string, counts *verdicts) {
	c.scopes.add(account, counts)
	counts.each(func(v ledger.Verdict, n float64) { c.all[v].Add(n) })
}
