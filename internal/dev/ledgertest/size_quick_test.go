//go:build !long || race

package ledgertest_test

// The build tag long runs the full load with a random seed, except under the race detector.
const (
	shrink    = 20 // divides the load
	fixedSeed = true
)
