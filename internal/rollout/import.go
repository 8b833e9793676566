package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/internal/command/importer"
	"dedupledger/ledger"
)

// ImportGuard allows imports only while Rules are active, since the filter would never
// match keys made by other rules. On an empty ledger it activates Rules, so that the
// imported keys have known rules.
type ImportGuard struct {
	importer.Ledger
	Store
	Rules    *KeyRules
	Interval time.Duration
	DryRun   bool
	checked  time.Time
}

// Import rechecks the rules once per Interval, because they can change during a long
// import.
func (r *ImportGuard) Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error) {
	if time.Since(r.checked) > r.Interval {
		if err := r.Check(ctx); err != nil {
			return nil, err
		}
	}
	return r.Ledger.Import(ctx, in)
}

// Check fails unless Rules are active.
func (r *ImportGuard) Check(ctx context.Context) error {
	active, err := r.ActiveRules(ctx)
	if err == nil && active.Empty {
		if r.DryRun {
			return nil
		}
		active, err = r.FirstRules(ctx, r.Rules.rules(), false)
	}
	if err != nil {
		return fmt.Errorf("reading the active rules: %w", err)
	}
	if why := r.Rules.Mismatch(&active); why != "" {
		return errors.New("not importing: " + why)
	}
	r.checked = time.Now()
	return r.Rules.Follow(&active, r.checked)
}
