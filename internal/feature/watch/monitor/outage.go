package monitor

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
)

// outageAfter consecutive failed pings make an outage. One can fail merely because
// its connection expired.
const outageAfter = 3

// Outage turns ping results into one warning per Interval while a service is down.
type Outage struct {
	Service    string // value of the log field: kafka or postgres
	Name, Addr string
	Impact     string // what the outage means for the data
	DataAtRisk bool
	Interval   time.Duration
	Log        *slog.Logger

	mu            sync.Mutex
	failures      int
	cause         error
	since, logged time.Time
}

// KafkaOutage reports outages of the configured brokers.
func KafkaOutage(c *config.Config, interval time.Duration, log *slog.Logger) *Outage {
	return &Outage{
		Service: "kafka", Name: "Kafka", Addr: strings.Join(c.Kafka.Brokers, ","), Interval: interval, Log: log,
		Impact: "No data is at risk: filtering resumes from the committed offsets.",
	}
}

// PostgresOutage reports outages of the ledger's database.
func PostgresOutage(c *config.Config, interval time.Duration, log *slog.Logger) *Outage {
	o := &Outage{
		Service: "postgres", Name: "PostgreSQL", Addr: clients.PostgresAddr(c.Postgres), Interval: interval, Log: log,
		Impact: "No data is at risk within raw topic retention: records wait in Kafka and new API keys get 503.",
	}
	if c.FastQueue() > 0 {
		o.DataAtRisk = true
		o.Impact = "New keys of flows with durability: fast are at risk if Redis also fails. Other flows wait."
	}
	return o
}

// Register exports the outage's duration.
func (o *Outage) Register(reg prometheus.Registerer) {
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_unreachable_seconds", Help: "How long a service has not answered pings; 0 while it does.",
		ConstLabels: prometheus.Labels{"dependency": o.Service},
	}, func() float64 {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.failures < outageAfter {
			return 0
		}
		return time.Since(o.since).Seconds()
	}))
}

// Report records the result of a ping.
func (o *Outage) Report(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil {
		if o.failures >= outageAfter {
			o.Log.Info(o.Name+" is reachable again", "service", o.Service, "down_for", o.duration())
		}
		o.failures = 0
		return
	}
	o.cause = err
	if o.failures++; o.failures == 1 {
		o.since = time.Now()
	}
	if o.failures == outageAfter || o.failures > outageAfter && time.Since(o.logged) >= o.Interval {
		o.logged = time.Now()
		o.Log.Warn(fmt.Sprintf("%s at %s is unreachable. %s", o.Name, o.Addr, o.Impact),
			"service", o.Service, "data_at_risk", o.DataAtRisk, "down_for", o.duration(), "error", err)
	}
}

// Reason describes the current outage, or returns "".
func (o *Outage) Reason() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failures < outageAfter {
		return ""
	}
	return fmt.Sprintf("unreachable for %s (%s)", o.duration(), o.cause)
}

func (o *Outage) duration() string { return time.Since(o.since).Round(time.Second).String() }
