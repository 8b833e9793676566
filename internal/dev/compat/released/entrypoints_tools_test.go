//go:build tools

package released

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	goComment   = regexp.MustCompile(`(?m)(^|\s)// .*`)
	sqlName     = regexp.MustCompile(`dedup_\w+`)
	sqlFunction = regexp.MustCompile(`function (dedup_\w+)\(`)
)

func TestEveryFunctionThatAReleaseNamesIsAnEntryPoint(t *testing.T) {
	root, err := checkout(t.Context())
	require.NoError(t, err)

	for _, r := range All() {
		grep := func(paths ...string) string {
			args := append([]string{"grep", "-h", "dedup_", r.Commit, "--"}, paths...)
			out, err := run(t.Context(), root, nil, "git", args...)
			require.NoError(t, err)
			return string(out)
		}

		isFunction := map[string]bool{}
		for _, match := range sqlFunction.FindAllStringSubmatch(grep("migrations/*.sql"), -1) {
			isFunction[match[1]] = true
		}
		require.NotEmpty(t, isFunction, r)

		listed := r.EntryPoints()
		program := grep("*.go", "migrations/after.sql", ":!*_test.go", ":!integration", ":!bench")
		for _, name := range sqlName.FindAllString(goComment.ReplaceAllString(program, ""), -1) {
			if isFunction[name] && listed[name] == "" {
				t.Errorf("release %s calls %s: add it to entrypoints.txt", r, name)
			}
		}
	}
}
