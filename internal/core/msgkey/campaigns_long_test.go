//go:build long

package msgkey_test

import "testing"

func TestManyKeysAreInjective(t *testing.T) {
	t.Parallel()
	requireEncodeInjective(t, 200_000)
	requireHeadKeysInjective(t, 20_000)
}

func TestHostileHeadsOf8MB(t *testing.T) { //nolint:paralleltest // counts allocations
	requireBoundedAllocation(t, 8<<20)
}
