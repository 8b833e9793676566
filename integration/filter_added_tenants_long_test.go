//go:build long

package integration

import "testing"

func TestFiftyTenantsAreAddedUnderTraffic(t *testing.T) {
	t.Parallel()
	addTenants(t, 50)
}
