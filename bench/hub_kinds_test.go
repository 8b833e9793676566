package main

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	chosenKinds = flag.String("kinds", "edifact,csv,ubl,sbdh,zip,mail,facturx", "the kinds of files of BenchmarkKinds")
	perRound    = flag.Int("documents", 2000, "its UBL invoices in a round; it sends four times as many small files, and a quarter as many PDFs")
	xmlBytes    = flag.Int("invoice-bytes", 16_000, "the size of its XML invoices")
	pdfBytes    = flag.Int("pdf-bytes", 100_000, "the size of its PDFs")
)

// kindCost holds the µs of CPU per document of one build, by round.
type kindCost struct{ process, withServers []float64 }

// BenchmarkKinds measures the CPU per document from intake to clean. Both builds keep running, and
// take turns with the same files. -benchtime 6x gives six rounds.
func BenchmarkKinds(b *testing.B) {
	kinds, names := fileKinds(), strings.Split(*chosenKinds, ",")
	for _, name := range names {
		require.Contains(b, kinds, name, "-kinds")
	}

	s, builds := hubBuilds(b)
	hubs := []*hub{newHub(b, s, builds[0]), newHub(b, s, builds[1])}
	for _, h := range hubs {
		h.start()
	}
	hubs[1].storeAnswers(*storedAnswers)

	var number int64
	turns := []int{0, 1}
	round := func(costs [][2]kindCost, divisor int) {
		for k, name := range names {
			files := make([][]byte, max(1, kinds[name].count/divisor))
			for i := range files {
				number++
				files[i] = kinds[name].file(number)
			}
			for _, i := range turns {
				hubs[i].measure(files, &costs[k][i])
			}
		}
		slices.Reverse(turns)
	}

	round(make([][2]kindCost, len(names)), 4) // warms up the servers
	costs := make([][2]kindCost, len(names))
	for b.Loop() {
		say("round %d", len(costs[0][0].process)+1)
		round(costs, 1)
	}

	fmt.Printf("| µs a document | dedup %s | Working tree | Ratio | %[1]s with servers | Working tree | Ratio |\n", builds[0].Name)
	fmt.Println("| --- | --- | --- | --- | --- | --- | --- |")
	for k, name := range names {
		base, tree := costs[k][0], costs[k][1]
		fmt.Printf("| %s | %s | %s |\n", name, costCells(base.process, tree.process), costCells(base.withServers, tree.withServers))
	}
}

// measure sends files, and adds a round to cost once all are in clean.
func (h *hub) measure(files [][]byte, cost *kindCost) {
	used := func() (process, all time.Duration) {
		usage, err := h.Process.Usage()
		require.NoError(h.b, err)
		return usage.CPU, serversCPU(h.b)
	}
	each := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(len(files)) }

	processBefore, allBefore := used()
	for i, file := range files {
		h.sent++
		h.send(h.intake(), fmt.Sprint("tenant", i%scopes, ":as2"), file, uploadHeaders(h.sent)...)
	}
	h.receive(len(files))

	process, all := used()
	cost.process = append(cost.process, each(process-processBefore))
	cost.withServers = append(cost.withServers, each(all-allBefore))
}

func costCells(base, tree []float64) string {
	ratio, standardError := pairedRatio(tree, base)
	return fmt.Sprintf("%.0f | %.0f | %.2f ± %.2f", mean(base), mean(tree), ratio, standardError)
}
