package cold

import (
	"context"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// Trail finds the aliases, redrives and replays of a message. events are its history.
func (s ReviewStore) Trail(ctx context.Context, events []ledger.Event) (*review.Trail, error) {
	return s.Ledger.search.Trail(ctx, events)
}
