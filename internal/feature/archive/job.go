package archive

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/base/wait"
)

// Job archives due months in the background and reports the backlog.
type Job struct {
	Ledger     Ledger
	KeepOnline int
	// Archive makes one run. If it is nil, the job only reports.
	Archive  func(context.Context) ([]Outcome, error)
	Interval time.Duration
	Registry prometheus.Registerer
	Log      *slog.Logger

	overdue        prometheus.Gauge
	rows, failures prometheus.Counter
}

// Register creates the metrics. Call it before Run.
func (j *Job) Register() {
	j.overdue = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "dedup_archive_oldest_unarchived_seconds", Help: "How long the oldest month in PostgreSQL has been past months.keep; 0 if none is, or without an archive.",
	})
	j.rows = prometheus.NewCounter(prometheus.CounterOpts{Name: "dedup_archive_rows_total", Help: "Ledger rows that this process moved to the archive."})
	j.failures = prometheus.NewCounter(prometheus.CounterOpts{Name: "dedup_archive_failures_total", Help: "Background archive runs that failed or had to keep a month."})
	j.Registry.MustRegister(j.overdue, j.rows, j.failures)
}

// Run works until ctx ends.
func (j *Job) Run(ctx context.Context) {
	for {
		j.measure(ctx)
		if j.Archive != nil {
			j.archive(ctx)
			j.measure(ctx)
		}
		if wait.For(ctx, j.Interval) != nil {
			return
		}
	}
}

func (j *Job) measure(ctx context.Context) {
	err := j.Ledger.ReadOnly(ctx, func(ctx context.Context, tx pgx.Tx) error {
		due, err := DueMonths(ctx, tx, j.KeepOnline)
		if err == nil {
			j.overdue.Set(append(due, Due{})[0].Seconds)
		}
		return err
	})
	if err != nil {
		j.Log.Debug("cannot list the months that are due", "error", err) // the PostgreSQL probe reports outages
	}
}

func (j *Job) archive(ctx context.Context) {
	outcomes, err := j.Archive(ctx)
	for _, o := range outcomes {
		if o.Result == ResultArchived {
			j.rows.Add(float64(o.Rows))
			j.Log.Info("archived a month", "month", o.Month, "rows", o.Rows)
		}
	}
	if err != nil && !errors.Is(err, ErrBusy) && ctx.Err() == nil {
		j.failures.Inc()
		j.Log.Error("archiving failed and will be retried", "error", err)
	}
}
