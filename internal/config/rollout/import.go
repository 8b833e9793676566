package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// ImportLedger is what an import needs of PostgreSQL.
type ImportLedger interface {
	Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error)
	Repair(ctx context.Context, a ledger.Action, changes []ledger.Change) error
}

// ImportGuard allows imports only while Rules can follow the active ones, since the filter would
// never match keys made by other rules. On an empty ledger it activates Rules, so that the
// imported keys have known rules.
type ImportGuard struct {
	ImportLedger
	Store
	Rules    *KeyRules
	Guard    Guard
	Interval time.Duration
	DryRun   bool
	checked  time.Time
}

// Import calls Recheck first.
func (r *ImportGuard) Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error) {
	if err := r.Recheck(ctx); err != nil {
		return nil, err
	}
	return r.ImportLedger.Import(ctx, in)
}

// Recheck calls Check once per Interval, because the rules can change during a long import.
func (r *ImportGuard) Recheck(ctx context.Context) error {
	if time.Since(r.checked) > r.Interval {
		return r.Check(ctx)
	}
	return nil
}

// Unused is KeyRules.Unused for the rules that Check has followed.
func (r *ImportGuard) Unused() string { return r.Rules.Unused(&r.Rules.followed.Load().Rules) }

// Renumbered is rules.KeyRules.RenumberedSince for the rules that Check has followed.
func (r *ImportGuard) Renumbered() []string {
	return readable(&r.Rules.followed.Load().Rules).RenumberedSince(time.Now())
}

// AdmitTenant fails unless the rules of another ledger give a tenant the same keys. It adds their
// replaced rules to the active ones, because the tenant's older rows have those keys.
func (r *ImportGuard) AdmitTenant(ctx context.Context, l Adder, tenant string, theirs rules.KeyRules, actor string) error {
	if err := r.adoptFormats(ctx, theirs); err != nil {
		return err
	}

	ours, err := rules.ParseKeyRules(r.Rules.followed.Load().Text)
	if err != nil {
		return err
	}
	now := time.Now()
	if here := ours.OfTenant(tenant, now); len(here.Changed(theirs)) > 0 {
		differ := strings.ReplaceAll(strings.Join(here.Differences(theirs), "; "), "active rules", "exported rules")
		return fmt.Errorf("not importing: both ledgers must have the same key rules for %s: %s", tenant, differ)
	}
	history, active := ours.History(now), r.Rules.followed.Load().Rules
	lacking := slices.DeleteFunc(theirs.History(now), func(a rules.Replaced) bool {
		return slices.ContainsFunc(history, func(b rules.Replaced) bool {
			return a.At.Equal(b.At) && slices.Equal(a.Scopes, b.Scopes) && slices.Equal(a.Keys, b.Keys)
		})
	})
	if err := r.Check(ctx); err != nil || r.DryRun || len(lacking) == 0 {
		return err
	}
	history = append(history, lacking...)
	slices.SortStableFunc(history, func(a, b rules.Replaced) int { return b.At.Compare(a.At) })
	c := &change{ours: &KeyRules{definition: ours, Fingerprint: active.Fingerprint}, was: ours.WithHistory(history), next: ours}
	out := &Activation{Fingerprint: active.Fingerprint, Was: active.Fingerprint}
	return out.store(ctx, l, c, &active, actor, "the replaced rules of the imported tenant "+tenant)
}

// adoptFormats resolves formats: auto for an empty ledger. A tenant that moves there keeps its consumers.
func (r *ImportGuard) adoptFormats(ctx context.Context, theirs rules.KeyRules) error {
	adopted := r.Rules.withFormatsOf(theirs)
	if adopted == r.Rules {
		return nil
	}

	active, err := r.ActiveRules(ctx)
	if err != nil {
		return fmt.Errorf("reading the active rules: %w", err)
	}
	if active.Empty {
		r.Rules = adopted
		r.Rules.followed.Store(&following{Rules: adopted.rules()})
	}
	return nil
}

// Check fails unless Rules can follow the active ones.
func (r *ImportGuard) Check(ctx context.Context) error {
	active, err := r.ActiveRules(ctx)
	if err == nil && active.Empty {
		if r.DryRun {
			return nil
		}
		if refusal := r.Guard(ctx); refusal != nil {
			return errors.New("not importing: " + notActivated(refusal))
		}
		active, err = r.FirstRules(ctx, r.Rules.rules(), false)
	}
	if err != nil {
		return fmt.Errorf("reading the active rules: %w", err)
	}
	if why := r.Rules.Mismatch(&active); why != "" {
		return errors.New("not importing: " + why)
	}
	if err := r.refuseNewRules(ctx, &active); err != nil {
		return err
	}
	r.checked = time.Now()
	return r.Rules.Follow(&active, r.checked)
}

// refuseNewRules keeps an import that is meant for new key rules from making the keys of the old ones.
func (r *ImportGuard) refuseNewRules(ctx context.Context, active *ledger.Rules) error {
	if running := !r.checked.IsZero(); running || r.Rules.HasKeyRulesOf(active) {
		return nil
	}
	usage, err := r.Usage(ctx)
	if err == nil && r.Rules.isNew(active, usage) {
		return errors.New("not importing: " + r.Rules.explain(active))
	}
	return err
}
