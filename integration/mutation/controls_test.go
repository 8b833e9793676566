package main

import (
	"errors"
	"go/build"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The mutants take too long for CI. It checks that they still fit the product, and runs their tests.
func TestEveryControlFits(t *testing.T) {
	t.Parallel()
	for i := range controls {
		c := &controls[i]
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join("..", "..", filepath.FromSlash(c.file)))
			require.NoError(t, err)
			broken, err := c.apply(string(text))
			require.NoError(t, err)
			require.NotEqual(t, string(text), broken)
			require.NotPanics(t, func() { regexp.MustCompile(c.says) })
			top, _, _ := strings.Cut(c.test, "/")
			require.True(t, runsInCI(t, c.in, top), "%s has no %s that .ci/run runs", c.in, top)
			require.NotContains(t, c.file, "migrations/sql/", "migrations/current replaces the functions there")
		})
	}
}

// runsInCI reports whether a package has the test in a file without a build tag, or with the tag tools.
func runsInCI(t *testing.T, in, test string) bool {
	t.Helper()
	ci := build.Default
	ci.GOOS, ci.BuildTags = "linux", []string{"tools"}
	files, err := filepath.Glob(filepath.Join("..", "..", in, "*_test.go"))
	require.NoError(t, err)
	for _, f := range files {
		text, err := os.ReadFile(f)
		require.NoError(t, err)
		if strings.Contains(string(text), "func "+test+"(t *testing.T)") {
			built, err := ci.MatchFile(filepath.Split(f))
			require.NoError(t, err)
			return built
		}
	}
	return false
}

func TestLongTestsDoNotRunInCI(t *testing.T) {
	t.Parallel()
	require.False(t, runsInCI(t, integration, "TestKeycloak"))
	require.True(t, runsInCI(t, integration, "TestConsole"))
}

func TestJudge(t *testing.T) {
	t.Parallel()
	c := &control{test: "TestX/a", says: "law [12]"}
	failed := errors.New("exit status 1")
	said, err := c.judge("--- FAIL: TestX (1s)\n law 2: two\n", failed)
	require.NoError(t, err)
	require.Equal(t, "law 2: two", said)
	for name, out := range map[string]string{
		"did not run":  "[build failed] law 2",
		"did not say":  "--- FAIL: TestX (1s)\n time is up",
		"no such test": "ok [no tests to run]",
	} {
		_, err := c.judge(out, failed)
		require.Error(t, err, name)
	}
	_, err = c.judge("ok", nil)
	require.ErrorContains(t, err, "the test passed")
}
