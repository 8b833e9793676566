package cli

import (
	"os"
	"testing"

	"dedupledger/integration/leaks"
)

// TestMain also lets the test program be the filter: the demo starts its own
// file with `run`, which no test run is called with.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "run" {
		os.Exit(Main(version))
	}
	os.Exit(leaks.Run(m))
}
