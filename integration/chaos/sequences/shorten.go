package main

import (
	"context"
	"slices"
	"sync"
)

// shorten leaves out steps as long as the sequence still fails, until no single step can
// go or ctx ends. It tries up to width candidates at once.
func shorten(ctx context.Context, q sequence, width int, fails func(sequence) bool) sequence {
	for size := max(1, len(q)/4); ctx.Err() == nil; size = max(1, size/2) {
		before := len(q)
		for end := len(q); end > 0 && ctx.Err() == nil; {
			var candidates []sequence
			for at := end; at > 0 && len(candidates) < width; at -= size {
				candidates = append(candidates, slices.Concat(q[:max(0, at-size)], q[at:]))
			}
			failed := make([]bool, len(candidates))
			var wg sync.WaitGroup
			for i, c := range candidates {
				wg.Go(func() { failed[i] = fails(c) })
			}
			wg.Wait()
			if i := slices.Index(failed, true); i >= 0 {
				q, end = candidates[i], end-(i+1)*size
			} else {
				end -= len(candidates) * size
			}
		}
		if size == 1 && len(q) == before {
			break
		}
	}
	return q
}
