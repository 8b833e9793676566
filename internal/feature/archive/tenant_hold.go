package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/archive/store"
)

// HoldOptions select what HoldTenant does.
type HoldOptions struct {
	TenantOptions
	Release bool
	// Name tells a tenant's holds apart. A new hold's default is its reason; a release
	// needs none if there is only one.
	Name string
}

// Hold is the result of HoldTenant.
type Hold struct {
	Tenant string   `json:"tenant"`
	DryRun bool     `json:"dryRun"`
	Name   string   `json:"name"`
	Held   bool     `json:"held"`  // afterwards, by any hold
	Holds  []string `json:"holds"` // their names
	// Files are the object versions whose S3 legal hold was set or removed. Without Object
	// Lock there are none, and the hold binds only this program.
	Files int `json:"files"`
	// ErasureWaits means that a restore undid an erasure, which filters repeat unless Held.
	ErasureWaits bool `json:"erasureWaits"`
}

// holdsSQL is the holds of the row t of dedup_tenant. Release 0.3.0 stored only the flag.
const holdsSQL = `case when not t.held then '{}' when t.holds = '{}' then '{unnamed}' else t.holds end`

// HoldTenant adds a legal hold to a tenant, or releases one. While it has any, nothing of
// it is erased, expired or purged.
func (a *Archive) HoldTenant(ctx context.Context, o *HoldOptions) (*Hold, error) {
	if err := a.LockAsOwner(ctx); err != nil {
		return nil, err
	}
	h, err := a.planHold(ctx, o)
	if err != nil {
		return nil, err
	}
	v, openErr := a.openIfUsable(ctx, o.Tenant)
	if o.DryRun || o.Release && openErr != nil {
		return h, openErr
	}
	set := func() error { return a.storeHolds(ctx, o, h) }
	if o.Release { // PostgreSQL last, so that an interrupted release can be repeated
		return h, a.audited(ctx, "tenant.release", o.Tenant, o.Reason, h, func() error { return v.applyHold(ctx, h, set) })
	}
	return h, a.audited(ctx, "tenant.hold", o.Tenant, o.Reason, h, func() error {
		if err := set(); err != nil {
			return err
		}
		if openErr != nil {
			return fmt.Errorf("PostgreSQL has the hold, but the archive does not: %w", openErr)
		}
		return v.applyHold(ctx, h, set)
	})
}

// storeHolds then waits for the scope locks, under which a deletion may have begun before.
func (a *Archive) storeHolds(ctx context.Context, o *HoldOptions, h *Hold) error {
	err := a.exec(ctx, "insert into dedup_tenant (tenant, held, holds) values ($1, $2, $3) on conflict (tenant) do update set held = $2, holds = $3", o.Tenant, h.Held, h.Holds)
	if err != nil || o.Release {
		return err
	}
	return a.exec(ctx, "select from dedup_scope where "+o.where()+" order by scope for no key update")
}

// planHold catches a mistyped name, which would protect nothing, and an ambiguous release.
func (a *Archive) planHold(ctx context.Context, o *HoldOptions) (*Hold, error) {
	if err := CheckTenant(o.Tenant); err != nil {
		return nil, err
	}
	h := &Hold{Tenant: o.Tenant, DryRun: o.DryRun, Name: o.Name}
	var known bool
	err := a.Conn.QueryRow(ctx, `select coalesce((select `+holdsSQL+` from dedup_tenant t where tenant = $1), '{}'), exists (select from dedup_scope where `+o.where()+`)
		or exists (select from dedup_archive_file where tenant = $1) or exists (select from dedup_ledger where `+o.where()+`),
		exists (select from dedup_decision where erase_table is not null and doc->>'place' = $1)`, o.Tenant).Scan(&h.Holds, &known, &h.ErasureWaits)
	switch {
	case err != nil:
		return nil, err
	case len(h.Holds) == 0 && o.Release:
		return nil, fmt.Errorf("`dedup tenant hold` has not put %s on hold", o.Tenant)
	case len(h.Holds) == 0 && !known && !h.ErasureWaits:
		return nil, fmt.Errorf("nothing is stored about the tenant %s; names are case-sensitive", o.Tenant)
	case !o.Release:
		if h.Name = cmp.Or(o.Name, o.Reason, "unnamed"); !slices.Contains(h.Holds, h.Name) {
			h.Holds = append(h.Holds, h.Name)
		}
	case o.Name == "" && len(h.Holds) == 1:
		h.Name, h.Holds = h.Holds[0], []string{}
	case !slices.Contains(h.Holds, o.Name):
		return nil, fmt.Errorf("the holds of %s are %q, and none was released: choose one with --name", o.Tenant, h.Holds)
	default:
		h.Holds = slices.DeleteFunc(h.Holds, func(name string) bool { return name == o.Name })
	}
	slices.Sort(h.Holds)
	h.Held = len(h.Holds) > 0
	return h, nil
}

// applyHold changes the files, then PostgreSQL, then the custody record. v may be nil.
func (v *inventory) applyHold(ctx context.Context, h *Hold, set func() error) error {
	if v == nil {
		return set()
	}
	if err := v.claim(ctx, false); err != nil {
		return err
	}
	versions, err := v.tenantVersions(ctx, h.Tenant)
	if err == nil {
		h.Files, err = v.setLegalHolds(ctx, versions, h.Held)
	}
	if err == nil {
		err = set()
	}
	if err != nil {
		return err
	}
	return v.writeCustody(ctx, nil)
}

func (a *Archive) setLegalHolds(ctx context.Context, versions []store.Version, on bool) (files int, err error) {
	err = a.each(ctx, "setting legal holds", len(versions), func(ctx context.Context, i int) error { return a.Store.SetLegalHold(ctx, versions[i], on) })
	if errors.Is(err, store.ErrNoLock) {
		return 0, nil
	}
	return len(versions), err
}

func (a *Archive) heldTenants(ctx context.Context) ([]string, error) {
	return collect(ctx, a.Conn, pgx.RowTo[string], "select tenant from dedup_tenant where held order by 1")
}

// holdExport extends the holds to an export's files.
func (a *Archive) holdExport(ctx context.Context, m *manifest) error {
	held, err := a.heldTenants(ctx)
	var versions []store.Version
	for _, f := range m.Files {
		if slices.Contains(held, f.Tenant) {
			versions = append(versions, store.Version{Name: f.name(m.Month)})
		}
	}
	if len(versions) > 0 {
		_, err = a.setLegalHolds(ctx, versions, true)
	}
	return err
}
