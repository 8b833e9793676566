package repocheck

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

const firstMigrationWithoutBodies = 50

var (
	description  = regexp.MustCompile(`^(--.*\n)+`) // PostgreSQL does not store it
	checksumLine = regexp.MustCompile(`(?m)^-- functions: .*\n`)
	sqlName      = regexp.MustCompile(`dedup_\w+`)
)

// sqlFunctions returns the files of migrations/current by function name.
func sqlFunctions(t *testing.T) map[string]string {
	t.Helper()
	functions := map[string]string{}
	for _, f := range treeFiles(t, ".sql") {
		if strings.HasPrefix(f.path, "migrations/current/") {
			functions[strings.TrimSuffix(path.Base(f.path), ".sql")] = description.ReplaceAllString(f.text, "")
		}
	}
	return functions
}

func migrationNumber(t *testing.T, f textFile) int64 {
	t.Helper()
	digits, _, _ := strings.Cut(path.Base(f.path), "_")
	number, err := strconv.ParseInt(digits, 10, 64)
	require.NoError(t, err, f.path)
	return number
}

// A database gets the functions only with a new schema version. So the newest checksum among the
// migrations must be that of migrations/current.
func TestChecksumOfTheFunctions(t *testing.T) {
	t.Parallel()
	functions := sqlFunctions(t)
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(functions)) {
		sum.Write([]byte(functions[name]))
	}
	want := fmt.Sprintf("-- functions: %.8x\n", sum.Sum(nil))

	var newest textFile
	var recorded string
	for _, f := range treeFiles(t, ".sql") {
		if path.Dir(f.path) != "migrations/sql" || migrationNumber(t, f) < firstMigrationWithoutBodies {
			continue
		}
		require.NotRegexp(t, `(?i)create\s+or\s+replace\s+function`, f.text, "%s: change the function in migrations/current", f.path)
		newest = f
		if line := checksumLine.FindString(f.text); line != "" {
			recorded = line
		}
	}
	if recorded == want {
		return
	}

	number := migrationNumber(t, newest)
	require.Greater(t, number, released.Last().Schema,
		"migrations/current has changed. Add migrations/sql/%05d_NAME.sql with the line -- +goose Up, and run %s", number+1, rewriteCommand)
	first, rest, _ := strings.Cut(checksumLine.ReplaceAllString(newest.text, ""), "\n")
	requireMade(t, newest.path, first+"\n"+want+rest)
}

func TestEveryFunctionHasACaller(t *testing.T) {
	t.Parallel()
	called := namesIn(readRoot(t, "migrations/after.sql"), "--")
	called = append(called, namesIn(readRoot(t, "migrations/schema.sql"), "--")...) // by triggers and indexes
	for _, f := range treeFiles(t, ".go") {
		if isProduct(f.path) {
			called = append(called, namesIn(f.text, "//")...)
		}
	}

	functions := sqlFunctions(t)
	require.Greater(t, len(functions), 200)
	require.Empty(t, unreachable(functions, called), "nothing calls these: call them, or delete their files")
}

func TestFunctionsThatOnlyCallEachOtherHaveNoCaller(t *testing.T) {
	t.Parallel()
	functions := map[string]string{
		"dedup_entry": "select dedup_step() -- unlike dedup_ping()",
		"dedup_step":  "select 1",
		"dedup_ping":  "select dedup_pong()",
		"dedup_pong":  "select dedup_ping()",
	}
	require.Equal(t, []string{"dedup_ping", "dedup_pong"}, unreachable(functions, []string{"dedup_entry"}))
}

// unreachable returns the functions that no chain of calls from the given names reaches.
func unreachable(functions map[string]string, called []string) []string {
	left := maps.Clone(functions)
	for i := 0; i < len(called); i++ {
		body := left[called[i]]
		delete(left, called[i])
		called = append(called, namesIn(body, "--")...)
	}
	return slices.Sorted(maps.Keys(left))
}

// namesIn returns the names of the ledger's objects in a source text, outside its comments.
func namesIn(text, commentMark string) []string {
	var names []string
	for line := range strings.Lines(text) {
		code, _, _ := strings.Cut(line, commentMark+" ")
		names = append(names, sqlName.FindAllString(code, -1)...)
	}
	return names
}

func isProduct(file string) bool {
	testsOnly := func(folder string) bool { return below(file, folder) }
	return !strings.HasSuffix(file, "_test.go") && !slices.ContainsFunc(layers[len(layers)-1], testsOnly)
}
