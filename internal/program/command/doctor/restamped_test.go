package doctor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/changed"
)

func TestItemsThatAnActivationWouldCloseAreNamedBesideARealChange(t *testing.T) {
	t.Parallel()
	pair := func(tries, total int) changed.Pair {
		return changed.Pair{
			Scope: "acme:orders", Ignored: []string{"/tries"},
			First: []byte(`{"tries":1,"total":5}`), Copy: fmt.Appendf(nil, `{"tries":%d,"total":%d}`, tries, total),
		}
	}
	pairs := []changed.Pair{pair(2, 6)}

	f, _ := judgeChanged("acme:orders", pairs, false)
	require.Equal(t, OK, f.Level, "a real change is routine")
	require.Contains(t, f.Text, "/total")

	for tries := 2; tries < 11; tries++ {
		pairs = append(pairs, pair(tries, 5))
	}
	f, found := judgeChanged("acme:orders", pairs, false)
	require.True(t, found)
	require.Equal(t, Warn, f.Level)
	require.Contains(t, f.Text, "9 of a sample of 10")
	require.Contains(t, f.Repair, "dedup config activate")
}
