package decode

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// What a rule finds of aliases, a record can have: each once, no more than fit, and
// those of the record before keep their place.
func TestKeysOfABatch(t *testing.T) {
	t.Parallel()
	k := ledger.Key{Scope: "t:f", Key: "k", Window: time.Hour}
	text := func(keys []ledger.Key) (all []string) {
		for _, key := range keys {
			require.Equal(t, ledger.Key{Scope: "t:f", Key: key.Key, Window: time.Hour}, key)
			all = append(all, key.Key)
		}
		return all
	}
	one := appendKeys(nil, k, nil)
	two := appendKeys(nil, k, []string{"k", "a", "a", "b", "c"})
	three := appendKeys(nil, k, []string{"a"})
	require.Equal(t, []string{"k"}, text(one))
	require.Equal(t, []string{"k", "a", "b"}, text(two))
	require.Equal(t, []string{"k", "a"}, text(three))
	require.Equal(t, 1, cap(one))
}
