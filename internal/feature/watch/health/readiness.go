package health

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"sync"
	"time"

	"dedupledger/processor"
)

// Readiness serves /readyz from state that others report. It never queries a service.
type Readiness struct {
	mu               sync.Mutex
	starting         map[string]string // reasons by dependency
	missingACLs      string            // missing Kafka ACLs
	stopping         bool
	filter           Filter
	postgres, redis  func() string
	kafka            func() (why string, refused bool)
	openTransactions func() []string // open transactions that block raw partitions
	newTopics        newTopics
	api              *apiState // nil unless the process serves only the API
}

// ForFilter returns the readiness of a process that runs the filter.
func ForFilter() *Readiness {
	return &Readiness{starting: map[string]string{"filter": "starting"}}
}

// SetWaiting records why startup waits for a dependency; "" clears it.
func (r *Readiness) SetWaiting(what, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if why == "" {
		delete(r.starting, what)
		return
	}
	r.starting[what] = why
}

// SetStopping makes the process not ready for good.
func (r *Readiness) SetStopping() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopping = true
}

// SetMissingACLs records the missing Kafka ACLs; "" clears them.
func (r *Readiness) SetMissingACLs(rights string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.missingACLs = rights
}

// SetOpenTransactions sets the source of the openTransactions member.
func (r *Readiness) SetOpenTransactions(list func() []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.openTransactions = list
}

// Partitions are the raw partitions that this process consumes, as topic/partition.
func (r *Readiness) Partitions() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.filter == nil {
		return nil
	}
	return r.filter.Status().Running
}

// FilterStarted makes readiness follow p. postgres returns why pings fail, which an idle filter
// does not notice by itself. redis returns the Redis status, and kafka why Kafka is unusable
// and whether it refuses connections.
func (r *Readiness) FilterStarted(p Filter, postgres, redis func() string, kafka func() (string, bool)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.filter, r.postgres, r.redis, r.kafka = p, postgres, redis, kafka
	delete(r.starting, "filter")
}

// FilterStopped makes the process not ready until another filter starts.
func (r *Readiness) FilterStopped() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.filter = nil
	r.starting["filter"] = "stopped"
}

// report is the body of /readyz.
type report struct {
	Status     string            `json:"status"`
	Waiting    map[string]string `json:"starting,omitempty"`
	Postgres   string            `json:"postgres,omitempty"`
	Redis      string            `json:"redis,omitempty"`
	Slot       *int              `json:"slot,omitempty"`
	Kafka      string            `json:"kafka,omitempty"`
	Sessions   int               `json:"sessions"`
	Joining    int               `json:"joining,omitempty"`
	Running    []string          `json:"running,omitempty"`
	Pending    []string          `json:"waiting,omitempty"`
	Stuck      []blockedReport   `json:"stuck,omitempty"`
	Held       []blockedReport   `json:"held,omitempty"`
	Strangers  []string          `json:"strangers,omitempty"`
	LastCommit string            `json:"lastCommit,omitempty"`
	Failing    string            `json:"notCommitting,omitempty"`
	Rights     string            `json:"missingRights,omitempty"`
	Pinned     []string          `json:"openTransactions,omitempty"`
}

type blockedReport struct {
	Partition string `json:"partition"`
	Reason    string `json:"reason"`
	Why       string `json:"why"`
}

// report is ready only if every assigned partition can make progress, new topics aside.
// Refused Kafka connections count even while older ones work, so that operators can act in time.
// Redis and failed pings are only reported, so that the API and the status page stay reachable.
// The caller holds the mutex.
func (r *Readiness) report() (report, bool) {
	if r.filter == nil {
		return report{Status: "not ready", Waiting: maps.Clone(r.starting)}, false
	}
	st := r.filter.Status()
	kafka, refused := r.kafka()
	out := report{
		Status: "ready", Postgres: cmp.Or(r.postgres(), "ok"), Redis: r.redis(), Kafka: cmp.Or(kafka, "ok"), Rights: r.missingACLs, Slot: &st.Slot, Waiting: maps.Clone(r.starting),
		Sessions: st.Sessions, Joining: st.Joining, Running: st.Running, Pending: st.Waiting, Strangers: st.Strangers,
	}
	if st.Retrying > 0 {
		what := "no answer"
		if st.Denied {
			what = "rights missing"
		}
		out.Postgres = fmt.Sprintf("%s for %s (%s)", what, st.Retrying.Round(time.Second), st.RetryingWhy)
	}
	for _, h := range st.Stuck {
		out.Stuck = append(out.Stuck, blockedReport(h))
	}
	for _, h := range st.Blocked {
		out.Held = append(out.Held, blockedReport(h))
	}
	if r.openTransactions != nil {
		out.Pinned = r.openTransactions()
	}
	if !st.LastCommit.IsZero() {
		out.LastCommit = st.LastCommit.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	if st.Failing > 0 {
		out.Failing = fmt.Sprintf("for %s (%s)", st.Failing.Round(time.Second), st.FailingWhy)
	}
	ready := !refused && !r.lacksACLs() && st.Failing == 0 && st.Sessions > 0 && st.Joining == 0 && st.Retrying == 0 && !r.newTopics.othersStand(&st) && len(out.Pinned) == 0 && len(st.Strangers) == 0
	r.newTopics.wasReady = r.newTopics.wasReady || ready
	if !ready {
		out.Status = "not ready"
	}
	return out, ready
}

// body is what /readyz answers.
func (r *Readiness) body() (body any, ready bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopping {
		return apiReport{Status: "stopping"}, false
	}
	if r.api != nil {
		return r.reportAPI()
	}
	return r.report()
}

func (r *Readiness) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	body, ready := r.body()
	writeReport(w, body, ready)
}

func writeReport(w http.ResponseWriter, body any, ready bool) {
	w.Header().Set("Content-Type", "application/json")
	if !ready {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(body)
}

// Filter is the running Kafka filter.
type Filter interface{ Status() processor.Status }
