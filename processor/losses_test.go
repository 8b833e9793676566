package processor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
)

// known is the server on which somebody has vouched for the first partition.
func (b *bundle) known() string {
	b.ledger.mu.Lock()
	defer b.ledger.mu.Unlock()
	for p, at := range b.ledger.positions {
		if p.Partition == 0 {
			return at.known
		}
	}
	return ""
}

// TestPutBackWhileNothingComes: the filter notices by itself that PostgreSQL is another
// one, learns what it lost, and vouches for its rows on this one only then.
func TestPutBackWhileNothingComes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.produce(0, "a")
	b.start()
	b.read(1)
	require.Eventually(t, func() bool { return b.known() == "0" }, hung.Limit, 10*time.Millisecond)
	restore := b.ledger.copyState()
	b.produce(0, "b", "a")
	b.read(3)
	restore()
	require.Eventually(t, func() bool { return b.known() == "1" }, hung.Limit, 10*time.Millisecond)
	b.ledger.mu.Lock()
	defer b.ledger.mu.Unlock()
	require.Positive(t, b.ledger.recoveryCtx)
	require.Contains(t, b.ledger.rows, [2]string{"acme:as2", "hdr:b"})
}
