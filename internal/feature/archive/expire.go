package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dedupledger/internal/feature/archive/store"
)

// Expiry is what Expire did with a month.
type Expiry struct {
	Month       Month     `json:"month"`
	RetainUntil time.Time `json:"retainUntil"`
	Rows        int64     `json:"rows"`
	Files       int       `json:"files"` // object versions
	Kept        []string  `json:"kept"`  // tenants under a hold or Object Lock
}

// Expire deletes the archived months whose retention has ended. The error names the tenants
// that had to be kept.
func (a *Archive) Expire(ctx context.Context, o *Change) ([]Expiry, error) {
	if err := a.LockAsOwner(ctx); err != nil {
		return nil, err
	}
	v, err := a.open(ctx)
	if err == nil && !o.DryRun {
		err = v.claim(ctx, false)
	}
	if err == nil {
		err = v.checkChain(ctx, v.chain, false, false)
	}
	if err != nil {
		return nil, err
	}
	months := v.chain.current(o.Month).months()
	if o.Month != "" && len(months) == 0 {
		return nil, notArchived(o.Month)
	}
	all := []Expiry{}
	var failures []error
	for _, month := range months {
		e, err := v.expireMonth(ctx, month, o)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", month, err))
		}
		if e != nil {
			all = append(all, *e)
		}
	}
	return all, errors.Join(failures...)
}

// expireMonth deletes before it records: a missing file past its retention harms nothing, and
// a repeated command still finds the month.
func (v *inventory) expireMonth(ctx context.Context, month Month, o *Change) (*Expiry, error) {
	e := &Expiry{Month: month, Kept: []string{}}
	parts, err := v.expirable(ctx, e, o.Month != "")
	if err != nil || len(parts) == 0 {
		return nil, err
	}
	doomed, kept, err := v.planExpiry(ctx, month, parts)
	if err != nil {
		return nil, err
	}
	changes := map[int]amendment{}
	for _, m := range parts {
		x := v.custody.Amended[m.Sequence]
		x.Expired, x.Kept = true, kept
		changes[m.Sequence] = x
		for _, f := range m.Files {
			if f.Kind == kindLedger && m.state == stateArchived && !slices.Contains(kept, f.Tenant) {
				e.Rows += f.Rows
			}
		}
	}
	if e.Files = len(doomed); len(kept) > 0 {
		e.Kept = kept[1:]
	}
	if o.DryRun {
		return e, nil
	}
	if err := v.exec(ctx, fmt.Sprintf("drop table if exists %[1]s, %[1]s_sighting, %[1]s_action", month.table("restored"))); err != nil {
		return nil, err
	}
	if len(doomed) > 0 || slices.ContainsFunc(parts, func(m *manifest) bool {
		x := v.custody.Amended[m.Sequence]
		return !x.Expired || !slices.Equal(x.Kept, kept)
	}) {
		err = v.audited(ctx, "month.expire", string(month), o.Reason, e, func() error {
			if err := v.each(ctx, string(month)+": deleting files", len(doomed), func(ctx context.Context, i int) error { return v.Store.Delete(ctx, doomed[i]) }); err != nil {
				return err
			}
			return v.writeCustody(ctx, changes)
		})
	}
	if err != nil {
		return nil, err
	}
	if len(kept) > 0 {
		err = fmt.Errorf("a hold or Object Lock keeps its index and the files of %v; repeat this command when it has ended", e.Kept)
	}
	return e, err
}

// expirable returns all manifests of a month that is due, including the replaced ones.
// If the month was asked for, not being due is an error.
func (v *inventory) expirable(ctx context.Context, e *Expiry, asked bool) (parts chain, err error) {
	online, err := v.onlineMonths(ctx)
	if err != nil {
		return nil, err
	}
	stubs := v.chain.parts(e.Month, stateExported, stateArchived, stateReplaced)
	if !slices.ContainsFunc(stubs, func(m *manifest) bool { x := v.custody.Amended[m.Sequence]; return !x.Expired || len(x.Kept) > 0 }) {
		return nil, nil
	}
	for _, m := range stubs {
		if e.RetainUntil = later(e.RetainUntil, v.keepUntil(m)); time.Now().Before(e.RetainUntil) {
			continue
		}
		full, err := v.contents(ctx, m)
		if err != nil {
			return nil, err
		}
		e.RetainUntil, parts = later(e.RetainUntil, full.keepUntil), append(parts, full)
	}
	switch e.RetainUntil = e.RetainUntil.UTC(); {
	case time.Now().Before(e.RetainUntil):
		err = fmt.Errorf("it is retained until %s", e.RetainUntil.Format(time.DateOnly))
	case slices.Contains(online, e.Month):
		return nil, errors.New("it is still in PostgreSQL: see `dedup archive run`")
	default:
		return parts, nil
	}
	if !asked {
		err = nil
	}
	return nil, err
}

// planExpiry lists the versions to delete. kept is empty, or "" for the indexes followed by
// the tenants whose files must stay.
func (v *inventory) planExpiry(ctx context.Context, month Month, parts chain) (doomed []store.Version, kept []string, err error) {
	held, err := v.heldTenants(ctx)
	if err != nil {
		return nil, nil, err
	}
	named := map[string]bool{}
	for _, m := range parts {
		x := v.custody.Amended[m.Sequence]
		for _, f := range m.all {
			if f.Kind != kindIndex && (!x.Expired || slices.Contains(x.Kept, f.Tenant)) {
				named[f.Tenant] = true
			}
		}
	}
	tenants := slices.Sorted(maps.Keys(named))
	var mu sync.Mutex
	err = v.each(ctx, string(month)+": checking holds", len(tenants), func(ctx context.Context, i int) error {
		versions, locked, err := v.deletable(ctx, fmt.Sprintf("%s%s/month=%s/", DataPrefix, tenants[i], month))
		mu.Lock()
		defer mu.Unlock()
		// On a case-insensitive file system, acme and ACME share a folder.
		if locked || len(versions) > 0 && slices.ContainsFunc(held, func(t string) bool { return strings.EqualFold(t, tenants[i]) }) {
			kept = append(kept, tenants[i])
		} else {
			doomed = append(doomed, versions...)
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	indexes, locked, err := v.deletable(ctx, IndexPrefix+string(month)+"/")
	if locked || len(kept) > 0 {
		return doomed, slices.Sorted(slices.Values(append(kept, ""))), err
	}
	return append(doomed, indexes...), nil, err
}

func (a *Archive) deletable(ctx context.Context, folder string) (versions []store.Version, locked bool, err error) {
	if versions, err = a.Store.Versions(ctx, folder); err != nil {
		return nil, false, err
	}
	for _, version := range versions {
		if h, err := a.Store.Hold(ctx, version); err != nil || h.Locked() {
			return nil, true, err
		}
	}
	return versions, false, nil
}
