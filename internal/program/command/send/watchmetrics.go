package send

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"dedupledger/internal/program/command/files"
)

// stopwatch holds a time in Unix milliseconds, or 0 while it is stopped. A scrape computes the
// age, which therefore keeps growing while the watcher hangs.
type stopwatch struct{ atomic.Int64 }

func (s *stopwatch) seconds() float64 {
	since := s.Load()
	if since == 0 {
		return 0
	}
	return time.Since(time.UnixMilli(since)).Seconds()
}

// waitingFiles remembers since when the scans have found each file unchanged.
type waitingFiles struct {
	since  map[files.Version]int64
	oldest stopwatch
}

// update replaces the files with those of a new scan.
func (w *waitingFiles) update(found []files.Version) {
	now := time.Now().UnixMilli()
	before := w.since
	w.since = make(map[files.Version]int64, len(found))

	var oldest int64
	for _, v := range found {
		since := cmp.Or(before[v], now)
		w.since[v] = since
		if oldest == 0 || since < oldest {
			oldest = since
		}
	}
	w.oldest.Store(oldest)
}

// registerMetrics also sets Warn, which counts the problems.
func (w *Watcher) registerMetrics(registry prometheus.Registerer) {
	metrics := promauto.With(registry)
	metrics.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_folder_oldest_file_seconds",
		Help: "How long this watcher has seen its oldest unsent file, or 0. A scan that has not returned, as on a hung mount, counts as such a file.",
	}, func() float64 { return max(w.unsent.oldest.seconds(), w.polling.seconds()) })

	metrics.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_folder_oldest_temporary_file_seconds",
		Help: "How long this watcher has seen a file or subfolder, unchanged, that it leaves alone because its name is temporary or hidden, or 0.",
	}, w.temporary.oldest.seconds)

	metrics.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_folder_oldest_excluded_file_seconds",
		Help: "How long this watcher has seen a file or subfolder that it leaves alone because of --include or --exclude, or 0.",
	}, w.excluded.oldest.seconds)

	problems := metrics.NewCounter(prometheus.CounterOpts{
		Name: "dedup_folder_errors_total",
		Help: "Files set aside, and failures to read a folder, move files or reach Kafka.",
	})
	w.Warn = func(err error) {
		if err != nil {
			problems.Inc()
			w.Log.Warn("not all files can be sent", "error", err)
		}
	}
}
