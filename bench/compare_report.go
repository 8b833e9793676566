package main

import (
	"fmt"
	"io"
	"math"
	"time"

	"dedupledger/internal/dev/rig"
)

// cpuParts is CPU time in µs per message: in all, and of the filter, PostgreSQL and Redis.
type cpuParts [4]float64

const cpuTotal = 0

func perMessage(records int64, filter, postgres, redis time.Duration) (cpu cpuParts) {
	for i, used := range []time.Duration{filter + postgres + redis, filter, postgres, redis} {
		cpu[i] = 1e6 * used.Seconds() / float64(records)
	}
	return cpu
}

// cost is what one build used in one round.
type cost struct {
	cpu    cpuParts
	peak   int64 // the filter's RSS, in bytes
	cached int64 // keys in Redis; a build that writes fewer looks cheaper
}

// comparison holds the results of one workload.
type comparison struct {
	load   workload
	builds []rig.Binary // the working tree is first
	rounds [][]cost     // in the order of builds
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}

// pairedRatio returns the geometric mean of at least two ratios a[i]/b[i], and its standard
// error. Pairing cancels the machine's speed, which changes between rounds.
func pairedRatio(a, b []float64) (estimate, standardError float64) {
	logs := make([]float64, len(a))
	for i := range a {
		logs[i] = math.Log(a[i] / b[i])
	}
	m, n := mean(logs), float64(len(logs))
	var squares float64
	for _, l := range logs {
		squares += (l - m) * (l - m)
	}
	return math.Exp(m), math.Exp(m) * math.Sqrt(squares/(n-1)/n)
}

// series returns one part of a build's CPU time, by round.
func (c *comparison) series(build, part int) (values []float64) {
	for _, r := range c.rounds {
		values = append(values, r[build].cpu[part])
	}
	return values
}

func (c *comparison) print(w io.Writer) {
	printHead(w, fmt.Sprintf("%s: %s; %d rounds with the same verdicts", c.load.name, c.load, len(c.rounds)),
		"Build", "CPU, µs/message", "Filter", "PostgreSQL", "Redis", "Peak RSS, MB", "Keys in Redis")
	for i, b := range c.builds {
		cells := []string{b.Name}
		for part := range len(cpuParts{}) {
			cells = append(cells, fmt.Sprintf("%.1f", mean(c.series(i, part))))
		}
		peak, cached := int64(0), int64(math.MaxInt64)
		for _, r := range c.rounds {
			peak, cached = max(peak, r[i].peak), min(cached, r[i].cached)
		}
		printRow(w, append(cells, thousands(float64(peak)/mb), thousands(float64(cached)))...)
	}
	for i, base := range c.builds[1:] {
		cells := []string{c.builds[0].Name + " / " + base.Name}
		for part := range len(cpuParts{}) {
			estimate, standardError := pairedRatio(c.series(0, part), c.series(i+1, part))
			cells = append(cells, fmt.Sprintf("%.3f ± %.3f", estimate, standardError))
		}
		printRow(w, append(cells, "", "")...)
	}
}
