package integration

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// csv runs a command against a server and returns its cells by column.
func (b *bundle) csv(t *testing.T, f *filter, args ...string) map[string][]string {
	t.Helper()
	records, err := csv.NewReader(strings.NewReader(b.command(t, f.server(), append(args, "-o", "csv")...))).ReadAll()
	require.NoError(t, err)
	columns := map[string][]string{}
	for _, record := range records[1:] {
		for i, cell := range record {
			columns[records[0][i]] = append(columns[records[0][i]], cell)
		}
	}
	return columns
}

// server is the environment of a command that asks this process. The race detector would
// keep each for a second after its end.
func (f *filter) server() []string {
	return []string{"DEDUP_SERVER=" + f.url, "GORACE=atexit_sleep_ms=0"}
}

func total(t *testing.T, cells []string) (sum int) {
	t.Helper()
	for _, cell := range cells {
		n, err := strconv.Atoi(cell)
		require.NoError(t, err)
		sum += n
	}
	return sum
}

// TestShellPeek: a look tells the verdict and leaves no trace.
func TestShellPeek(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	peek := func(sha string) int {
		return b.try(t, f.server(), "check", "--scope", "acme:as4", "--key", "k", "--sha256", sha, "--peek", "--exit-code").code
	}
	require.Zero(t, peek(shaOne))
	require.Equal(t, "NEW", f.check(t, "", "acme:as4", "k", shaOne).verdict())
	require.Equal(t, []int{3, 4}, []int{peek(shaOne), peek(shaTwo)})
	require.Equal(t, "SEEN 1", f.check(t, "", "acme:as4", "k", shaOne).verdict())
}

// TestShellFormats: every command that asks a server writes all four formats.
//
//suite:full
func TestShellFormats(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	f.check(t, "", "acme:as4", "k", shaOne)
	for _, c := range []struct{ args, column, cell string }{
		{"check --scope acme:as4 --key k --attempt a1 --fresh --sha256 " + shaTwo, "firstPayloadSha256", shaOne},
		{"search k", "key", "hdr:k"},
		{"search --open drift", "place", "api:local/a1"},
		{"explain api:local/a1", "key", "hdr:k"},
		{"report --since 2020-01-01 --tenant ac*", "scope", "acme:as4"},
		{"dismiss api:local/a1 --reason ==1+1,x", "state", "dismissed"},
		{"actions", "kind", "dismiss"},
	} {
		as := func(format string) string {
			out := b.command(t, f.server(), strings.Fields(c.args+" -o "+format)...)
			require.Contains(t, out, c.cell, "%s as %s", c.args, format)
			return out
		}
		as("table")
		require.True(t, json.Valid([]byte(as("json"))), c.args)
		for line := range strings.Lines(as("jsonl")) {
			var row map[string]any
			require.NoError(t, json.Unmarshal([]byte(line), &row), c.args)
			require.Equal(t, c.cell, row[c.column], c.args)
		}
		require.Contains(t, b.csv(t, f, strings.Fields(c.args)...)[c.column], c.cell, c.args)
	}
	require.Equal(t, []string{"'==1+1,x"}, b.csv(t, f, "actions")["reason"], "no formula for a spreadsheet")
}

// TestShellSearch: by file, by glob, in a namespace, over several pages, and what has
// waited for longer than a search looks back.
//
//suite:full
func TestShellSearch(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: `- {match: "acme:as2", namespace: shared}`})
	f := b.serve(t)
	m, file := order("acme:as2", "77001", 5), filepath.Join(t.TempDir(), "77001.edi")
	require.NoError(t, os.WriteFile(file, m.Value, 0o600))
	f.check(t, "", "acme:as2", m.Want.Key, shaOne)
	f.check(t, "", "acme:as2", m.Want.Key, shaTwo)
	f.check(t, "", "acme:sftp", "the same bytes", hexOf(string(m.Value)))
	f.check(t, "", "beta:as2", m.Want.Key, hexOf(string(m.Value)))
	b.asOwner(t, `select dedup_month('2024-01-15Z')`)
	b.asOwner(t, `update dedup_sighting set seen_at = '2024-01-15Z'`)
	for args, want := range map[string]string{
		"--file " + file:                      "acme:shared acme:sftp beta:as2",
		"--scope acme:* --file " + file:       "acme:shared acme:sftp",
		"--scope *:as2 --file " + file:        "acme:shared beta:as2",
		"--scope acme:as2 --sha256 " + shaOne: "acme:shared",
		"--scope acme:as2 edifact:*":          "acme:shared",
		"--scope acme:as2 --open drift":       "acme:shared",
		"--open drift --since 30d":            "",
		"--open invalid":                      "",
	} {
		require.ElementsMatch(t, strings.Fields(want), b.csv(t, f, strings.Fields("search "+args)...)["scope"], args)
	}

	var many []map[string]any
	for i := range 520 {
		many = append(many, map[string]any{"scope": "acme:as4", "key": fmt.Sprint("many-", i), "payloadSha256": shaTwo})
	}
	f.batch(t, many...)
	for limit, want := range map[string]int{"0": 520, "510": 510} {
		keys := b.csv(t, f, "search", "hdr:many-*", "--limit", limit)["key"]
		require.Len(t, keys, want)
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(keys))), want, "each once")
	}
}
