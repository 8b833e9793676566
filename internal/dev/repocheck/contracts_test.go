package repocheck

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An optional interface that a value lacks switches a feature off without an error. The crash
// suite's stores embed the real ones, so only its Keyer needs a check of its own.
func TestOptionalInterfacesHaveContracts(t *testing.T) {
	t.Parallel()
	assertion := regexp.MustCompile(`(\w+)\.\((?:ledger\.)?([A-Z]\w+)\)`)
	found := 0
	for _, f := range treeFiles(t, ".go") {
		if dir := path.Dir(f.path); dir != "processor" && dir != "ledger" || strings.HasSuffix(f.path, "_test.go") {
			continue
		}
		for _, m := range assertion.FindAllStringSubmatch(f.text, -1) {
			found++
			files := []string{"internal/program/app/contracts.go"}
			if strings.EqualFold(m[1], "keyer") {
				files = append(files, "integration/crash/shapes_test.go")
			}
			for _, file := range files {
				if !regexp.MustCompile(`_ \w+\.` + m[2] + ` +=`).MatchString(readRoot(t, file)) {
					t.Errorf("%s asserts %s: add a compile-time check to %s", f.path, m[2], file)
				}
			}
		}
	}
	require.Positive(t, found)
}
