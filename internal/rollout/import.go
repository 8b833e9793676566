package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/internal/importer"
	"dedupledger/ledger"
)

// ImportGuard is the ledger as long as the rules that make keys are the active ones, as
// for the filter: keys by other rules would be in a ledger scope, and of a form, in
// which the filter does not look. On an empty ledger they become the active ones;
// else the filter that comes next would find keys that nobody knows the rules of.
type ImportGuard struct {
	importer.Ledger
	Store
	Rules    *KeyRules
	Interval time.Duration
	DryRun   bool
	looked   time.Time
}

// Import looks at the rules first, every few seconds: others may be made active
// while a long file is read.
func (r *ImportGuard) Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error) {
	if time.Since(r.looked) > r.Interval {
		if err := r.Check(ctx); err != nil {
			return nil, err
		}
	}
	return r.Ledger.Import(ctx, in)
}

func (r *ImportGuard) Check(ctx context.Context) error {
	active, err := r.ActiveRules(ctx)
	if err == nil && active.Empty {
		if r.DryRun {
			return nil
		}
		active, err = r.FirstRules(ctx, r.Rules.rules(), false)
	}
	if err != nil {
		return fmt.Errorf("looking which rules are active: %w", err)
	}
	if why := r.Rules.Mismatch(&active); why != "" {
		return errors.New("not importing: " + why)
	}
	r.looked = time.Now()
	return nil
}
