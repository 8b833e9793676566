//go:build !long

package cold_test

// shrink divides the size of the campaigns. The build tag long runs them in full.
const shrink = 5

func campaignSeed() uint64 { return 1 }
