package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkBulkRelease releases b.N review items by a filter, and dismisses as many: -benchtime 2000x.
// It counts the CPU of the filter and of PostgreSQL, which must be native.
func BenchmarkBulkRelease(b *testing.B) {
	for b.Loop() { // it only sets b.N
	}
	h := startRetryHub(b)
	h.send(b.N, 1)
	act := func(sentAt uint64, command ...string) retryCost {
		h.send(b.N, sentAt)
		var code string
		require.NoError(b, h.db.QueryRow(b.Context(), `select min(reason) from dedup_sighting where state = 'open'`).Scan(&code))
		cost := h.measure(func() {
			_, err := h.dedup.Command(b.Context(), append(command, "--reason-code", code, "--reason", "benchmark", "--server", h.filter.URL)...)
			require.NoError(b, err)
		})
		h.await(`select not exists (select from dedup_sighting where state = 'open')`)
		return cost
	}
	dismissing := act(2, "dismiss")
	releasing := act(3, "release", "--account-confirmed")
	h.await(fmt.Sprintf(`select count(*) = %d from dedup_resend where state = 'sent'`, b.N))

	perItem := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(b.N) }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perItem(dismissing.postgres), "dismiss-postgres-µs/item")
	b.ReportMetric(perItem(releasing.postgres), "release-postgres-µs/item")
	b.ReportMetric(perItem(releasing.filter), "release-filter-µs/item")
	b.ReportMetric(float64(releasing.postgres)/float64(dismissing.postgres), "release/dismiss")
}
