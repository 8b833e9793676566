//go:build long && !race

package ledgertest_test

const (
	shrink    = 1
	fixedSeed = false
)
