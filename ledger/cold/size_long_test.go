//go:build long

package cold_test

import "math/rand/v2"

// shrink is 1: the campaigns run in full.
const shrink = 1

func campaignSeed() uint64 { return rand.Uint64() }
