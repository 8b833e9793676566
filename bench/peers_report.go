package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// thousands formats a non-negative number as 1,234,567.
func thousands(x float64) string {
	text := strconv.FormatFloat(x, 'f', 0, 64)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func (r *laneResult) values(of func(trialResult) float64) (all []float64) {
	for _, t := range r.trials {
		all = append(all, of(t))
	}
	return all
}

func (r *laneResult) rates() []float64 {
	return r.values(func(t trialResult) float64 { return t.PerSecond })
}

// resultOf returns a lane's result, or nil if it failed or did not run.
func resultOf(results []laneResult, name string) *laneResult {
	for i, r := range results {
		if r.name == name && r.err == nil {
			return &results[i]
		}
	}
	return nil
}

// printRow writes a Markdown table row.
func printRow(w io.Writer, cells ...string) { fmt.Fprintf(w, "| %s |\n", strings.Join(cells, " | ")) }

func printHead(w io.Writer, caption string, columns ...string) {
	fmt.Fprintf(w, "\n%s:\n\n", caption)
	printRow(w, columns...)
	printRow(w, slices.Repeat([]string{"---"}, len(columns))...)
}

func printTable(w io.Writer, load workload, results []laneResult) {
	if load.kills > 0 {
		printHead(w, load.String(), "Program", fmt.Sprintf("After %d × kill -9", load.kills))
	} else {
		printHead(w, load.String(), "Program", "Messages/s", "Range", "dedup-ledger / program",
			"Own CPU, µs/message", "Broker", "PostgreSQL", "Redis", "Busy cores", "Peak RSS, MB")
	}
	for _, r := range results {
		switch {
		case r.err != nil:
			why, _, _ := strings.Cut(r.err.Error(), "\n")
			printRow(w, r.title, "failed: "+why)
		case load.kills > 0:
			printRow(w, r.title, r.trials[0].defects.String())
		default:
			printRow(w, r.cells(resultOf(results, filterLane))...)
		}
	}
}

// withRange formats the median of the values, and their range.
func withRange(verb string, values []float64) string {
	return fmt.Sprintf(verb+" ("+verb+" to "+verb+")", median(values), slices.Min(values), slices.Max(values))
}

// rateCells returns a program's median rate, its range, and how much faster the filter was. That
// compares the runs of each round, between which the machine's speed changes least. filter may be nil.
func rateCells(rates, filter []float64) []string {
	relative := ""
	if filter != nil {
		ratios := make([]float64, len(rates))
		for round, rate := range rates {
			ratios[round] = filter[round] / rate
		}
		relative = withRange("%.2f", ratios)
	}
	return []string{thousands(median(rates)), thousands(slices.Min(rates)) + " to " + thousands(slices.Max(rates)), relative}
}

// busyCores counts the program and the servers. What is missing to the machine's cores was mostly waiting.
func (t trialResult) busyCores() float64 {
	microseconds := t.CPU
	for _, used := range t.servers {
		microseconds += used
	}
	return microseconds * t.PerSecond / 1e6
}

// cells returns a table row of medians. filter may be nil.
func (r *laneResult) cells(filter *laneResult) []string {
	var filterRates []float64
	if filter != nil {
		filterRates = filter.rates()
	}
	cells := append([]string{r.title}, rateCells(r.rates(), filterRates)...)
	cells = append(cells, fmt.Sprintf("%.1f", median(r.values(func(t trialResult) float64 { return t.CPU }))))
	for i := range len(serverCPU{}) {
		cells = append(cells, fmt.Sprintf("%.1f", median(r.values(func(t trialResult) float64 { return t.servers[i] }))))
	}
	return append(cells, fmt.Sprintf("%.2f", median(r.values(trialResult.busyCores))), thousands(r.peak()))
}

// peak is the highest RSS of all runs, in MB.
func (r *laneResult) peak() float64 {
	return slices.Max(r.values(func(t trialResult) float64 { return t.Peak }))
}

// checkMemory fails if the filter exceeded the RSS that its default settings promise.
func (w workload) checkMemory(results []laneResult) error {
	const limit = 256
	if r := resultOf(results, filterLane); r != nil && r.peak() >= limit {
		return fmt.Errorf("workload %s: the filter's RSS reached %.0f MB; it must stay below %d", w.name, r.peak(), limit)
	}
	return nil
}

// chart draws the median rates as SVG bars, beside the results of the kill workload.
func chart(load workload, results, killed []laneResult, killRecords int64) []byte {
	results = slices.DeleteFunc(slices.Clone(results), func(r laneResult) bool {
		return !r.peer && r.name != filterLane || r.name == floorLane
	})
	const width, margin, top, rowHeight, barLeft, barWidth, killLeft = 780, 16, 44, 34, 190, 320, 590
	height := top + rowHeight*len(results) + 30
	svg := fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img" font-family="sans-serif" font-size="14" fill="#1f2328">
<title>Messages per second, by program</title>
<rect width="100%%" height="100%%" rx="6" fill="#fff"/>
`, width, height)
	text := func(x, y int, attributes, s string) {
		svg = fmt.Appendf(svg, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x, y, attributes, s)
	}
	text(barLeft, 28, ` font-weight="bold"`, "Messages per second")
	caption := load.String()
	if killed != nil {
		text(killLeft, 28, ` font-weight="bold"`, "After three kill -9")
		caption += "; kill -9 on " + thousands(float64(killRecords)) + " records"
	}
	var fastest float64
	for _, r := range results {
		if r.err == nil {
			fastest = max(fastest, median(r.rates()))
		}
	}
	for i, r := range results {
		y := top + rowHeight*i
		text(margin, y+17, "", r.title)
		if k := resultOf(killed, r.name); k != nil {
			text(killLeft, y+17, "", k.trials[0].defects.String())
		} else if killed != nil {
			text(killLeft, y+17, "", "failed")
		}
		if r.err != nil {
			text(barLeft, y+17, "", "failed")
			continue
		}
		rate, color := median(r.rates()), "#8c959f"
		if r.name == filterLane {
			color = "#0969da"
		}
		length := int(barWidth * rate / fastest)
		svg = fmt.Appendf(svg, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"24\" fill=%q/>\n", barLeft, y, length, color)
		text(barLeft+length+8, y+17, "", thousands(rate))
	}
	text(margin, height-14, ` font-size="12" fill="#59636e"`, caption)
	return append(svg, "</svg>\n"...)
}
