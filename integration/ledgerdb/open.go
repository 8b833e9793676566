package ledgerdb

import (
	"cmp"
	"context"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger/cold"
)

// Open is cold.Open with timeouts that a busy machine does not reach. The filter retries a
// statement that timed out, but a test would fail. A test of a timeout sets its own.
func Open(ctx context.Context, c cold.Config) (*cold.Ledger, error) {
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, hung.Limit)
	c.StatementTimeout = cmp.Or(c.StatementTimeout, hung.Limit)
	c.SearchTimeout = cmp.Or(c.SearchTimeout, hung.Limit)
	return cold.Open(ctx, c)
}
