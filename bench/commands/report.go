package main

import (
	"fmt"
	"time"
)

// A job is marked if its cost grows this much more than its size, and by more than the noise.
const (
	tolerance  = 2
	noiseCPU   = 50 * time.Millisecond
	noisePages = 500
)

func printHeading() {
	fmt.Println("| Size | CPU, ms | at 10x | Ratio | PostgreSQL's part | Pages | at 10x | Ratio | Grows faster | Job |")
	fmt.Println("| --- | --: | --: | --: | --: | --: | --: | --: | --- | --- |")
}

func printRow(j job, small, large cost) {
	if j.size == sizeSetup {
		return
	}
	allowed := int64(tolerance)
	if j.size == sizeTenfold {
		allowed *= growth
	}
	var faster string
	switch {
	case large.pages > allowed*small.pages+noisePages:
		faster = "pages"
	case large.cpu() > time.Duration(allowed)*small.cpu()+noiseCPU:
		faster = "CPU"
	}

	fmt.Printf("| %-4s | %7.1f | %7.1f | %4.1f | %3.0f%% | %7d | %8d | %4.1f | %-5s | `%s` |\n",
		j.size, milliseconds(small.cpu()), milliseconds(large.cpu()), ratio(large.cpu(), small.cpu()),
		100*ratio(large.postgres, large.cpu()), small.pages, large.pages, ratio(large.pages, small.pages), faster, j.title())
}

func milliseconds(d time.Duration) float64 { return 1000 * d.Seconds() }

func ratio[T ~int64](a, b T) float64 { return float64(max(a, 1)) / float64(max(b, 1)) }
