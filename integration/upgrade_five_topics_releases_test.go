//go:build tools && releases

package integration

import (
	"slices"
	"testing"

	"dedupledger/internal/dev/released"
)

func TestTopicsAreAddedToAReleasesFileFromKey(t *testing.T) {
	t.Parallel()
	forEachReleaseFrom(t, released.V090, func(t *testing.T, r released.Release) {
		h := newGrowingHub(t)
		h.ofNames = true
		args := h.feed(t, byField)
		args[slices.Index(args, "--id")] = "--key"
		h.releasedCommand(t, r, nil, slices.Concat(args, h.flags)...)
		old := h.startReleased(t, r, 0)
		h.awaitEachTopic(t, 1)
		old.term(t)
		h.upgrade(t)

		kinds := []string{byDedupKey, byHeader, ediFiles, fixedScope}
		if r.Version == released.V090.Version {
			slices.Reverse(kinds)
		}
		h.grow(t, kinds...)
	})
}
