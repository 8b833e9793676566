package register

import (
	"context"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

// ClockSync tracks PostgreSQL's clock, which decides whether a cache entry is live.
// It polls so that an idle process can still answer SEEN when PostgreSQL goes down.
type ClockSync struct {
	Read     func(context.Context) (ledger.Clock, error)
	Set      func(ledger.Clock)
	Interval time.Duration
}

// Run calls Sync every interval until ctx ends.
func (c *ClockSync) Run(ctx context.Context) {
	for range wait.Ticks(ctx, c.Interval) {
		c.Sync(ctx)
	}
}

// Sync reads the clock once. It keeps the last value if the query fails.
func (c *ClockSync) Sync(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.Interval)
	defer cancel()
	if now, err := c.Read(ctx); err == nil {
		c.Set(now)
	}
}
