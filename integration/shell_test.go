package integration

import (
	"encoding/csv"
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
