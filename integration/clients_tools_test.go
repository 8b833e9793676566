//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTypeScriptPackage(t *testing.T) {
	t.Parallel()
	dir := installTypeScript(t)
	noServices := func(*testing.T) []string { return nil }
	for name, environment := range map[string]func(*testing.T) []string{
		"package": serveClients, "database": outboxAndBrokers, "patience": noServices, "types": noServices,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, runIn(t, dir, environment(t), "node", "--test-reporter=tap", name+".test.mjs"), "# fail 0")
		})
	}
}
