package repocheck

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An optional interface that a value lacks switches a feature off without an error.
func TestOptionalInterfacesHaveContracts(t *testing.T) {
	t.Parallel()
	const contracts = "internal/program/app/contracts.go"
	assertion := regexp.MustCompile(`(\w+)\.\((?:ledger\.)?([A-Z]\w+)\)`)
	found := 0
	for _, f := range treeFiles(t, ".go") {
		if dir := path.Dir(f.path); !slices.Contains([]string{"processor", "ledger", "internal/keys/decode"}, dir) || strings.HasSuffix(f.path, "_test.go") {
			continue
		}
		for _, m := range assertion.FindAllStringSubmatch(f.text, -1) {
			found++
			if !regexp.MustCompile(`_ \w+\.` + m[2] + ` +=`).MatchString(readRoot(t, contracts)) {
				t.Errorf("%s asserts %s: add a compile-time check to %s", f.path, m[2], contracts)
			}
		}
	}
	require.Positive(t, found)
}
