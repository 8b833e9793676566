package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"sync"
	"time"

	"dedupledger/processor"
)

// Readiness is what /readyz answers from: where the start stands, then the
// filter's own status. It looks at no store when asked.
type Readiness struct {
	mu       sync.Mutex
	starting map[string]string // what is waited for -> why
	lacking  string            // rights on Kafka, as a sentence
	filter   Filter
	redis    func() string
	kafka    func() string   // why connections are refused, or ""
	pinned   func() []string // Open transactions on raw topics, in words
	tiers    *tiersReady     // of a process without the filter; else nil
}

func ForFilter() *Readiness {
	return &Readiness{starting: map[string]string{"filter": "starting"}}
}

// SetWaiting notes that the start waits for something; an empty why ends it.
func (r *Readiness) SetWaiting(what, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if why == "" {
		delete(r.starting, what)
		return
	}
	r.starting[what] = why
}

// SetMissingACLs notes which rights on Kafka are missing; empty: none.
func (r *Readiness) SetMissingACLs(rights string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lacking = rights
}

// SetOpenTransactions tells where open transactions are told.
func (r *Readiness) SetOpenTransactions(told func() []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pinned = told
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

// FilterStarted hands over to the filter.
func (r *Readiness) FilterStarted(p Filter, redis, kafka func() string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.filter, r.redis, r.kafka = p, redis, kafka
	delete(r.starting, "filter")
}

// FilterStopped takes the filter back: another may follow.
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
	Stuck      []heldReport      `json:"stuck,omitempty"`
	Held       []heldReport      `json:"held,omitempty"`
	LastCommit string            `json:"lastCommit,omitempty"`
	Failing    string            `json:"notCommitting,omitempty"`
	Rights     string            `json:"missingRights,omitempty"`
	Pinned     []string          `json:"openTransactions,omitempty"`
}

type heldReport struct {
	Partition string `json:"partition"`
	Reason    string `json:"reason"`
	Why       string `json:"why"`
}

// report is not ready while anything is waited for: a partition that is held,
// learns or waits for the position rule, a ledger that does not answer, no
// session, a transaction that stays open on a raw topic, new connections to Kafka
// that are refused: those that are open still work, and it is time to do something
// before they end. Redis down is no reason.
//
// It is called with the mutex held.
func (r *Readiness) report() (report, bool) {
	if r.filter == nil {
		return report{Status: "not ready", Waiting: r.waitingFor()}, false
	}
	st := r.filter.Status()
	out := report{
		Status: "ready", Postgres: "ok", Redis: r.redis(), Kafka: r.kafka(), Rights: r.lacking, Slot: &st.Slot, Waiting: r.waitingFor(),
		Sessions: st.Sessions, Joining: st.Joining, Running: st.Running, Pending: st.Waiting,
	}
	if st.Blocked > 0 {
		what := "no answer"
		if st.Denied {
			what = "rights missing"
		}
		out.Postgres = fmt.Sprintf("%s for %s (%s)", what, st.Blocked.Round(time.Second), st.BlockedWhy)
	}
	for _, h := range st.Stuck {
		out.Stuck = append(out.Stuck, heldReport(h))
	}
	for _, h := range st.Held {
		out.Held = append(out.Held, heldReport(h))
	}
	if r.pinned != nil {
		out.Pinned = r.pinned()
	}
	if !st.LastCommit.IsZero() {
		out.LastCommit = st.LastCommit.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	if st.Failing > 0 {
		out.Failing = fmt.Sprintf("for %s (%s)", st.Failing.Round(time.Second), st.FailingWhy)
	}
	ready := out.Kafka == "" && r.lacking == "" && st.Failing == 0 && st.Sessions > 0 && st.Joining == 0 && st.Blocked == 0 && len(st.Held) == 0 && len(st.Waiting) == 0 && len(out.Pinned) == 0
	if !ready {
		out.Status = "not ready"
	}
	return out, ready
}

// body is what /readyz answers.
func (r *Readiness) body() (body any, ready bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tiers != nil {
		return r.reportTiers()
	}
	return r.report()
}

// waitingFor is called with the mutex held.
func (r *Readiness) waitingFor() map[string]string {
	waiting := make(map[string]string, len(r.starting))
	maps.Copy(waiting, r.starting)
	return waiting
}

func (r *Readiness) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	body, ready := r.body()
	w.Header().Set("Content-Type", "application/json")
	if !ready {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(body) // fails when the client went away
}

// Filter is the running Kafka filter.
type Filter interface{ Status() processor.Status }
