package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger/cold"
)

// activatedRules compiles the rules that a person has activated last. The process's own set will not do,
// because it may have an edit that only a restart has applied.
type activatedRules struct {
	cfg   *config.Config
	store cold.ActionStore

	mu      sync.Mutex
	rulesAt time.Time
	last    *actions.Activated
}

// get returns the same value until the next activation, and nil before the first.
func (r *activatedRules) get(ctx context.Context) (*actions.Activated, error) {
	rulesAt, err := r.store.RulesAt(ctx)
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if rulesAt.Equal(r.rulesAt) {
		return r.last, nil
	}

	activated, err := r.compile(ctx, rulesAt)
	if err != nil {
		return nil, err
	}
	r.rulesAt = rulesAt
	r.last = activated
	return activated, nil
}

func (r *activatedRules) compile(ctx context.Context, rulesAt time.Time) (*actions.Activated, error) {
	text, err := r.store.OperatorsRules(ctx)
	if err != nil || text == "" {
		return nil, err
	}
	stored, err := rules.ParseKeyRules([]byte(text))
	if err != nil || !stored.HasFile() { // older releases stored no hash settings
		return nil, err
	}

	set, err := r.cfg.Rules()
	if err == nil {
		err = set.Adopt(stored, time.Now())
	}
	if err != nil {
		return nil, fmt.Errorf("compiling the activated rules: %w", err)
	}

	evaluator, err := NewEvaluator(r.cfg, set)
	if err != nil {
		return nil, err
	}
	evaluator.Destinations = r.store.Ledger
	return &actions.Activated{RulesAt: rulesAt, Set: set, PageRules: pageRules(evaluator, set)}, nil
}

// rulesToCompareBy also makes the process follow the activation, because an item closes only if its own rules agree.
func (a *app) rulesToCompareBy(ctx context.Context) (*actions.Activated, error) {
	activated, err := a.activated.get(ctx)
	if err != nil || activated == nil {
		return nil, err
	}
	return activated, a.watcher().Check(ctx)
}

// countItems counts the open review items that are yet to be compared under these rules.
func (r *activatedRules) countItems(ctx context.Context) (int64, error) {
	groups, err := r.store.ItemGroups(ctx)
	if err != nil || len(groups) == 0 { // most ledgers never need the second set of rules
		return 0, err
	}

	activated, err := r.get(ctx)
	if err != nil || activated == nil {
		return 0, err
	}
	return r.store.CountItemsToCompare(ctx, activated.Set.HashesAs)
}
