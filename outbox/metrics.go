package outbox

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const scrapeTimeout = 5 * time.Second

// backlogQuery names the partial indexes, so the only finished rows that it reads are the rejected ones.
const backlogQuery = `
	select count(*) filter (where status = 'pending'), count(*) filter (where status = 'sent'), count(*) filter (where status = 'dead'),
		coalesce(extract(epoch from now() - min(created_at) filter (where status <> 'dead')), 0)::float8,
		coalesce(extract(epoch from now() - min(created_at) filter (where status = 'pending')), 0)::float8,
		(select count(*) from dedup_outbox_agreement where greatest(paused_until, retry_after) > now()),
		(select count(*) from dedup_outbox where ` + openRejection + `)
	from (select status, created_at from dedup_outbox where finished_at is null and seq is null
		union all select status, created_at from dedup_outbox where finished_at is null and seq is not null) unfinished`

// metrics reads the backlog from the table at each scrape, so it survives restarts.
type metrics struct {
	db                    DB
	attempts              *prometheus.CounterVec
	sent, failed          prometheus.Counter
	messages, oldest, up  *prometheus.Desc
	oldestPending, paused *prometheus.Desc
}

func newMetrics(db DB) *metrics {
	attempts := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_outbox_attempts_total", Help: "Send attempts."}, []string{"result"})
	return &metrics{
		db: db, attempts: attempts, sent: attempts.WithLabelValues("sent"), failed: attempts.WithLabelValues("failed"),
		messages:      prometheus.NewDesc("dedup_outbox_messages", "Unfinished messages, and rejected ones that nobody has retried or dismissed.", []string{"status"}, nil),
		oldest:        prometheus.NewDesc("dedup_outbox_oldest_seconds", "Age of the oldest message that awaits sending or a receipt.", nil, nil),
		oldestPending: prometheus.NewDesc("dedup_outbox_oldest_pending_seconds", "Age of the oldest message that awaits sending.", nil, nil),
		paused:        prometheus.NewDesc("dedup_outbox_paused_partners", "Partners that are paused because their destination fails.", nil, nil),
		up:            prometheus.NewDesc("dedup_outbox_up", "1 if the outbox table could be read.", nil, nil),
	}
}

func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	m.attempts.Describe(out)
	out <- m.messages
	out <- m.oldest
	out <- m.oldestPending
	out <- m.paused
	out <- m.up
}

func (m *metrics) Collect(out chan<- prometheus.Metric) {
	m.attempts.Collect(out)
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	var pending, sent, dead, oldest, oldestPending, paused, rejected float64
	if err := m.db.QueryRow(ctx, backlogQuery).Scan(&pending, &sent, &dead, &oldest, &oldestPending, &paused, &rejected); err != nil {
		gauge(m.up, 0) // an invalid metric would fail the application's whole scrape
		return
	}
	gauge(m.up, 1)
	gauge(m.oldest, oldest)
	gauge(m.oldestPending, oldestPending)
	gauge(m.paused, paused)
	gauge(m.messages, pending, string(Pending))
	gauge(m.messages, sent, string(Sent))
	gauge(m.messages, dead, string(Dead))
	gauge(m.messages, rejected, string(Rejected))
}
