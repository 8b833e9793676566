package health

import (
	"fmt"
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// NoRedis is the Redis status of a process without redis.addrs.
const NoRedis = "not configured"

// apiState is the state of an API-only process.
type apiState struct {
	open  bool
	rules string        // key rule mismatch, or ""
	redis func() string // why Redis is bypassed, or ""
	why   string        // the last PostgreSQL error, or ""
	since time.Time     // start of the outage
}

// ForAPI returns the readiness of an API-only process.
func ForAPI() *Readiness {
	return &Readiness{starting: map[string]string{"api": "starting"}, api: &apiState{redis: func() string { return "" }}}
}

// APIStarted records that the API accepts requests.
func (r *Readiness) APIStarted(redis func() string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.starting, "api")
	r.api.open, r.api.redis = true, redis
}

// SetRulesMismatch records why the key rules stop the API; "" clears it.
func (r *Readiness) SetRulesMismatch(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.api != nil {
		r.api.rules = why
	}
}

// SetPostgres records the result of a PostgreSQL ping in an API-only process.
func (r *Readiness) SetPostgres(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.api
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

// RegisterBlockedMetric exports the filter's outage metric from an API-only process.
// The alert needs it, because /readyz can stay 200.
func (r *Readiness) RegisterBlockedMetric(reg prometheus.Registerer) {
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_ledger_blocked_seconds", Help: "Seconds that PostgreSQL has been unavailable; 0 while it responds.",
	}, func() float64 {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.api.since.IsZero() {
			return 0
		}
		return time.Since(r.api.since).Seconds()
	}))
}

// apiReport is the body of /readyz of a process without the filter.
type apiReport struct {
	Status   string            `json:"status"`
	Waiting  map[string]string `json:"starting,omitempty"`
	Rules    string            `json:"rules,omitempty"`
	Postgres string            `json:"postgres,omitempty"`
	Redis    string            `json:"redis,omitempty"`
}

// reportAPI is ready while either tier responds: without PostgreSQL, cached
// duplicates can still be answered. Without Redis it stays ready too, or an outage of
// PostgreSQL would remove every server, and the status page with them. The caller holds the mutex.
func (r *Readiness) reportAPI() (apiReport, bool) {
	t := r.api
	out := apiReport{Status: "ready", Waiting: maps.Clone(r.starting), Rules: t.rules}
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
	ready := t.open && t.rules == "" && len(out.Waiting) == 0 && (t.why == "" || redis == "" || redis == NoRedis)
	if !ready {
		out.Status = "not ready"
	}
	return out, ready
}
