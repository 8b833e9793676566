package health

import (
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// tiersReady is what /readyz of a process without the filter answers from.
type tiersReady struct {
	open  bool
	rules string        // the rules of this process are not the active ones
	redis func() string // why Redis is left alone, or ""
	why   string        // PostgreSQL did not answer, or ""
	since time.Time     // from when on
}

// ForAPI is of a process without the filter.
func ForAPI() *Readiness {
	return &Readiness{starting: map[string]string{"api": "starting"}, tiers: &tiersReady{redis: func() string { return "" }}}
}

// APIStarted notes that requests are taken.
func (r *Readiness) APIStarted(redis func() string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.starting, "api")
	r.tiers.open, r.tiers.redis = true, redis
}

// SetRulesMismatch notes why the API may not be asked now; "": it may.
func (r *Readiness) SetRulesMismatch(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tiers != nil {
		r.tiers.rules = why
	}
}

// SetPostgres notes what the last look at PostgreSQL found.
func (r *Readiness) SetPostgres(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.tiers
	switch {
	case err == nil:
		t.why, t.since = "", time.Time{}
	case t.why == "":
		t.since = time.Now()
		fallthrough
	default:
		t.why = err.Error()
	}
}

// RegisterBlockedMetric shows what a filter does, so that the alert holds where the API alone is
// cut off from PostgreSQL: /readyz stays 200 then.
func (r *Readiness) RegisterBlockedMetric(reg prometheus.Registerer) {
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_ledger_blocked_seconds", Help: "Since when PostgreSQL does not answer; 0: it does.",
	}, func() float64 {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.tiers.since.IsZero() {
			return 0
		}
		return time.Since(r.tiers.since).Seconds()
	}))
}

// tiersReport is the body of /readyz of a process without the filter.
type tiersReport struct {
	Status   string            `json:"status"`
	Waiting  map[string]string `json:"starting,omitempty"`
	Rules    string            `json:"rules,omitempty"`
	Postgres string            `json:"postgres,omitempty"`
	Redis    string            `json:"redis,omitempty"`
}

// reportTiers is ready while either tier answers: without PostgreSQL nothing new is
// registered, and callers are told so; what Redis remembers can still be answered.
// It is called with the mutex held.
func (r *Readiness) reportTiers() (tiersReport, bool) {
	t := r.tiers
	out := tiersReport{Status: "ready", Waiting: r.waitingFor(), Rules: t.rules}
	redis := t.redis()
	if t.open {
		out.Postgres, out.Redis = "ok", "ok"
	}
	if t.why != "" {
		out.Postgres = fmt.Sprintf("no answer for %s (%s)", time.Since(t.since).Round(time.Second), t.why)
	}
	if redis != "" {
		out.Redis = redis
	}
	ready := t.open && t.rules == "" && len(out.Waiting) == 0 && (t.why == "" || redis == "")
	if !ready {
		out.Status = "not ready"
	}
	return out, ready
}
