package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkSavedItems opens b.N items, saves them with their originals, and checks them as it does daily:
// -benchtime 50000x. It counts the CPU of the filter and of PostgreSQL, which must be native.
func BenchmarkSavedItems(b *testing.B) {
	for b.Loop() { // it only sets b.N
	}
	h := startRetryHub(b)
	exec := func(sql string) {
		_, err := h.db.Exec(b.Context(), sql)
		require.NoError(b, err)
	}
	h.await(`select exists (select from dedup_lease where name like 'save/%')`)
	exec(`update dedup_lease set holder = gen_random_uuid(), expires_at = now() + interval '1 day' where name like 'save/%'`)

	h.send(b.N, 1)
	filtering := h.measure(func() { h.send(b.N, 2) })
	exec(`update dedup_unsaved set due_at = now()`)
	saving := h.measure(func() {
		exec(`delete from dedup_lease`)
		h.await(`select not exists (select from dedup_unsaved)`)
	})
	exec(`update dedup_saved set check_at = now()`)
	checking := h.measure(func() { h.await(`select min(check_at) > now() from dedup_saved`) })

	perItem := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(b.N) }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perItem(filtering.filter+filtering.postgres), "filtering-µs/item")
	b.ReportMetric(perItem(saving.filter), "saving-filter-µs/item")
	b.ReportMetric(perItem(saving.postgres), "saving-postgres-µs/item")
	b.ReportMetric(perItem(checking.postgres), "checking-postgres-µs/item")
	b.ReportMetric(saving.took.Seconds(), "saving-s")
	b.ReportMetric(float64(saving.peak>>20), "peak-MB")
}
