//go:build long

package integration

import "testing"

func TestFullDiskReachesTheAlertThreshold(t *testing.T) {
	t.Parallel()
	fullDiskFor(t, 30)
}
