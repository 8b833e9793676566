package repocheck

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// layers lists the folders of each layer of ARCHITECTURE.md, lowest first.
var layers = [][]string{
	{"internal/base", "client"},
	{"processor", "topics", "ledger", "migrations", "internal/core", "inbox", "outbox"},
	{"internal/keys"},
	{"internal/config"},
	{"internal/feature"},
	{"internal/program", "cmd"},
	{"internal/dev", "integration", "bench", "deploy", "examples"},
}

// The demo starts its own servers.
const demo, demoServers = module + "/internal/program/demo", module + "/internal/dev/devservices"

func TestNoPackageImportsAHigherLayer(t *testing.T) {
	t.Parallel()
	require.Empty(t, layerFaults(listPackages(t)))
}

func TestTheOrderOfLayersIsEnforced(t *testing.T) {
	t.Parallel()
	faults := func(from, to string) []string {
		return layerFaults([]goPackage{{ImportPath: module + "/" + from, Imports: []string{"fmt", module + "/" + to}}})
	}
	require.Len(t, faults("internal/core/review", "internal/keys/diff"), 1)
	require.Len(t, faults("internal/feature/api", "internal/dev/rig"), 1)
	require.Len(t, faults("internal/program/demo", "internal/dev/rig"), 1)
	require.Len(t, faults("internal/util", "internal/base/wait"), 1, "a package in no layer")
	require.Empty(t, faults("internal/keys/diff", "internal/core/review"))
	require.Empty(t, faults("internal/keys/rules", "internal/keys/diff"))
}

// layerFaults lists the imports of a higher layer, and the packages in no layer.
func layerFaults(packages []goPackage) []string {
	var faults []string
	for _, p := range packages {
		own := layerOf(p.ImportPath)
		if own < 0 {
			faults = append(faults, p.ImportPath+" is in no layer")
			continue
		}

		for _, imported := range p.Imports {
			allowed := p.ImportPath == demo && imported == demoServers
			if layerOf(imported) > own && !allowed {
				faults = append(faults, fmt.Sprintf("%s imports %s, which is in a higher layer (ARCHITECTURE.md#the-layers)", p.ImportPath, imported))
			}
		}
	}
	return faults
}

// layerOf returns a package's index in layers, or -1.
func layerOf(path string) int {
	return slices.IndexFunc(layers, func(folders []string) bool {
		return slices.ContainsFunc(folders, func(folder string) bool { return below(path, module+"/"+folder) })
	})
}
