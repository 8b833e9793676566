package verdicts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"dedupledger/ledger"
)

func runOf(t *testing.T, lines string) *run {
	t.Helper()
	cases, err := parseCases("case\npreset hub\n" + lines)
	require.NoError(t, err)
	return newRun(t, &cases[0], postgres)
}

func TestTwoFiltersDeliverEachInvoiceOverOneOfTwoFlows(t *testing.T) {
	t.Parallel()
	const invoices = 100
	var lines strings.Builder
	for number := range invoices {
		for partition, flow := range []string{"edi", "van"} {
			fmt.Fprintf(&lines, "send invoice.ubl number=R%d @flow=%s @partition=%d -> NEW\n", number, flow, partition)
		}
	}
	r := runOf(t, lines.String())

	for first := 0; first < len(r.regs); first += 2 {
		var filters errgroup.Group
		for i := first; i < first+2; i++ {
			filters.Go(func() error {
				chunk := &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: r.advances(i, i+1), Registrations: r.regs[i : i+1]}
				chunk.Into = r.results[i : i+1]
				_, err := postgres.Register(t.Context(), chunk)
				return err
			})
		}
		require.NoError(t, filters.Wait())
		require.ElementsMatch(t, []string{"NEW", "DRIFT drift.other_flow"}, r.verdicts()[first:first+2])
	}
}

func TestARowWithoutADateCountsAsDatedOnItsArrival(t *testing.T) {
	t.Parallel()
	for arrival, want := range map[string]string{"2025-12-28": "DRIFT drift.other_year", "2025-01-05": "NEW"} {
		r := runOf(t, "send invoice.ubl date=2025-12-28 -> NEW\nsend invoice.ubl date=2026-01-05 -> NEW")
		all := r.regs
		r.regs = all[:1]
		r.register(0, 1)

		const asReleased = "update dedup_ledger set document_date = null, record_time = $2::text::date where origin_topic = $1"
		_, err := pool.Exec(t.Context(), asReleased, r.topic.String(), arrival)
		require.NoError(t, err)
		r.regs = all
		require.Equal(t, want, r.register(1, 1).verdicts()[1], arrival)
	}
}
