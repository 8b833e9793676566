//go:build tools

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRepairLinesAreEnough: from no right at all, the lines that the program
// itself prints lead to a filter that runs.
func TestRepairLinesAreEnough(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 2})
	b.produce(t, b.everywhere("a", 5)...)
	f := b.launch(t, 0)
	f.awaitReason(t, "no raw topic yet")
	_, said, err := f.get(t.Context(), "/readyz")
	require.NoError(t, err)
	require.Contains(t, said, "if it exists but is hidden, grant: ")
	t.Log(strings.TrimSpace(said))
	b.apply(t, said)
	code, log := f.ends(t)
	require.Equal(t, 1, code)
	last := log[strings.LastIndex(log, "lacks"):]
	t.Log(strings.TrimSpace(last))
	b.apply(t, last)
	f = b.start(t, 0)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
