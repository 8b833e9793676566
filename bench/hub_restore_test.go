package main

import (
	"context"
	"flag"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/rig"
)

var lostRecords = flag.Int("lost", 200_000, "the records that the backup of BenchmarkRestore lacks")

// BenchmarkRestore follows docs/operator/restore-and-fail-over.md on a ledger of 15 months. It compares the CPU of dedup
// and PostgreSQL for the recovery with that for splitting and filtering the same records, a tenth of them resends.
func BenchmarkRestore(b *testing.B) {
	b.Chdir("..")
	s := benchStage(b)

	figures := spreads{}
	for b.Loop() {
		h := newHub(b, s, rig.Binary{Name: "restored"})
		h.addMonths(15)
		h.invoice(h.intake(), 0)
		h.runUntil(1, 1)
		h.postgresTool("pg_dump", "-Fc", "-f", h.File(".dump"), h.Database.AdminURL)

		last := h.invoicesAndResends(1, *lostRecords)
		filtering := h.runUntil(last, 1+*lostRecords)

		// Meanwhile, partners resend invoices that the backup lacks, and send new ones.
		h.restore(h.File(".dump"))
		const meanwhile = 100
		for n := range meanwhile {
			h.invoice(h.intake(), last-n)
			h.invoice(h.intake(), last+1+n)
		}
		recovery := h.runUntil(meanwhile, 1+*lostRecords+2*meanwhile)
		h.requireDeliveredOnce(1 + last + meanwhile)

		filtering.addTo(figures, "filtering:")
		recovery.addTo(figures, "recovery:")
		figures.add(float64(recovery.dedup+recovery.postgres)/float64(filtering.dedup+filtering.postgres), "recovery / filtering: CPU")
	}
	figures.print()
}

// runCost is what one run of the filter has used, with its start.
type runCost struct {
	took, dedup, postgres time.Duration
	peakRSS               int64
}

func (c runCost) addTo(figures spreads, name string) {
	figures.add(c.took.Seconds(), name, "seconds")
	figures.add(c.dedup.Seconds(), name, "CPU seconds of dedup")
	figures.add(c.postgres.Seconds(), name, "CPU seconds of PostgreSQL")
	figures.add(float64(c.peakRSS)/mb, name, "peak RSS in MB")
}

func (h *hub) addMonths(months int64) {
	require.NoError(h.b, preload(h.b.Context(), h.DB, 5000*months, months))
	_, err := h.Owner().Command(h.b.Context(), "months", "ensure")
	require.NoError(h.b, err)
}

// invoicesAndResends sends records, of which every tenth is a resend, and returns the last invoice's number.
func (h *hub) invoicesAndResends(first, records int) (last int) {
	last = first - 1
	for n := range records {
		if n%10 == 9 {
			h.invoice(h.intake(), max(first, last-1000))
			continue
		}
		last++
		h.invoice(h.intake(), last)
	}
	return last
}

// runUntil runs the filter until it has delivered further invoices, and the ledger has counted so many records in all.
func (h *hub) runUntil(deliveries, records int) runCost {
	ctx := h.b.Context()
	require.NoError(h.b, h.stage.Kafka.Flush(ctx))
	postgresBefore, err := h.PostgresCPU(ctx)
	require.NoError(h.b, err)

	began := time.Now()
	h.start()
	_, err = h.WithPostgres(h.Counting(int64(records))).Watch(ctx, h.Process)
	require.NoError(h.b, err)
	postgres, err := h.PostgresCPU(ctx)
	require.NoError(h.b, err)
	cost := runCost{took: time.Since(began), postgres: postgres - postgresBefore}
	h.receive(deliveries)

	usage, err := h.Process.Usage()
	require.NoError(h.b, err)
	cost.dedup, cost.peakRSS = usage.CPU, usage.Peak
	h.stop()
	return cost
}

func (h *hub) postgresTool(name string, args ...string) {
	out, err := exec.CommandContext(h.b.Context(), name, args...).CombinedOutput()
	require.NoError(h.b, err, "%s", out)
}

// restore loads a dump into a new database, and drops the old one.
func (h *hub) restore(dump string) {
	ctx := context.WithoutCancel(h.b.Context())
	restored, err := h.stage.CreateDatabase(ctx, h.Database.Name+"_restored")
	require.NoError(h.b, err)
	require.NoError(h.b, h.MoveTo(ctx, restored))
	h.postgresTool("pg_restore", "-d", h.Database.AdminURL, dump)

	_, err = h.Program.Command(ctx, "migrate", "status")
	require.NoError(h.b, err)
}

// requireDeliveredOnce compares the ledger with the invoices that the consumer has received.
func (h *hub) requireDeliveredOnce(invoices int) {
	verdicts, err := h.Verdicts(h.b.Context())
	require.NoError(h.b, err)
	require.Equal(h.b, int64(invoices), verdicts["NEW"])
}
