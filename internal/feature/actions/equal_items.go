package actions

import (
	"context"
	"errors"
	"slices"
	"time"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
)

const (
	comparerName    = "compare" // of the lease
	compareInterval = 2 * time.Second
	// compareRetry is the pause after a failure, because each try may fetch large batches again.
	compareRetry = 15 * time.Second
	itemsPerPage = 500
)

// ItemStore is the part of PostgreSQL that a Comparer uses. cold.ActionStore documents the methods.
type ItemStore interface {
	ItemGroups(ctx context.Context) ([]state.ItemGroup, error)
	ItemsToCompare(ctx context.Context, q state.ItemQuery) ([]state.OpenItem, error)
	RehashItems(ctx context.Context, rulesAt time.Time, hashes []state.ItemHash) ([]state.ItemPair, error)
	ItemsCompared(ctx context.Context, r state.ItemResults) (closed int, err error)
}

// Activated are the rules that a person has activated last. They do not follow later activations.
type Activated struct {
	RulesAt time.Time // of the ledger's active rules when these were read
	Set     *rules.Set
	// PageRules is as in Config.
	PageRules func() Rules
}

// Comparer closes the open review items that the activated rules call equal to their message's last delivery,
// or to an earlier item.
type Comparer struct {
	*Service
	Store ItemStore
	// Activated returns nil if nobody has activated any rules.
	Activated func(context.Context) (*Activated, error)
	// Avro returns the JSON form of a payload, or nil.
	Avro func(ctx context.Context, payload []byte) []byte
}

// Run works until ctx ends. Every filter process runs it, beside Work and under another lease, so that no
// release waits for it.
func (c *Comparer) Run(ctx context.Context) {
	for pause(ctx, compareInterval) == nil {
		groups, err := c.Store.ItemGroups(ctx)
		if err != nil || len(groups) == 0 {
			continue // the filter reports PostgreSQL outages
		}

		err = c.closeEqualItems(ctx, groups)
		if err != nil && !errors.Is(err, errBusy) && ctx.Err() == nil {
			c.cfg.Log.Warn("comparing review items under the activated rules failed; retrying", "error", err)
			_ = pause(ctx, compareRetry)
		}
	}
}

// closeEqualItems compares the items of those groups that were hashed under other rules.
func (c *Comparer) closeEqualItems(ctx context.Context, groups []state.ItemGroup) error {
	activated, err := c.Activated(ctx)
	if err != nil || activated == nil {
		return err
	}

	groups = slices.DeleteFunc(groups, func(g state.ItemGroup) bool { return activated.Set.HashesAs(g.TenantFlow, g.HashRules) })
	if len(groups) == 0 {
		return nil
	}
	return c.withLease(ctx, comparerName, func(ctx context.Context) error { return c.comparePages(ctx, activated, groups) })
}

// comparePages passes over the items once. One that waits or fails holds up no other, and is left for the next pass.
func (c *Comparer) comparePages(ctx context.Context, activated *Activated, groups []state.ItemGroup) error {
	reading := records.KeepBatches(ctx)
	q := state.ItemQuery{Groups: groups, Limit: itemsPerPage}
	var failure error

	for {
		items, err := c.Store.ItemsToCompare(ctx, q)
		if err != nil {
			return err
		}
		if len(items) == 0 {
			return failure
		}

		page := c.newPage(activated)
		page.compare(reading, items)
		if err := page.comparePairs(reading); err != nil {
			return err
		}
		if page.failure != nil {
			failure = page.failure
		}
		if err := c.store(ctx, page); err != nil {
			return err
		}

		// Newer rules may call the rest different.
		if now, err := c.Activated(ctx); err != nil || now != activated {
			return err
		}
		q.After = items[len(items)-1].ItemID
	}
}

func (c *Comparer) store(ctx context.Context, page *itemPage) error {
	if len(page.results) == 0 {
		return ctx.Err()
	}

	closed, err := c.Store.ItemsCompared(ctx, state.ItemResults{RulesAt: page.activated.RulesAt, Items: page.results, Pairs: page.pairs})
	if closed > 0 {
		c.cfg.Log.Info("closed review items that equal their last delivery or an earlier item under the activated rules", "closed", closed, "compared", len(page.results))
	}
	return err
}
