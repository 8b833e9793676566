package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/archive/store"
)

// Hold is the result of HoldTenant.
type Hold struct {
	Tenant string `json:"tenant"`
	DryRun bool   `json:"dryRun"`
	Held   bool   `json:"held"`
	// Files are the object versions whose S3 legal hold was set or removed. Without Object
	// Lock there are none, and the hold binds only this program.
	Files int `json:"files"`
}

// HoldTenant puts a tenant under a legal hold, or releases it. While it is held, nothing of
// it is erased, expired or purged.
func (a *Archive) HoldTenant(ctx context.Context, o *TenantOptions, release bool) (*Hold, error) {
	if err := a.lockAsOwner(ctx); err != nil {
		return nil, err
	}
	if err := a.checkHoldable(ctx, o, release); err != nil {
		return nil, err
	}
	h := &Hold{Tenant: o.Tenant, DryRun: o.DryRun, Held: !release}
	v, openErr := a.openIfUsable(ctx, o.Tenant)
	if o.DryRun || release && openErr != nil {
		return h, openErr
	}
	set := func() error {
		return a.exec(ctx, "insert into dedup_tenant (tenant, held) values ($1, $2) on conflict (tenant) do update set held = $2", o.Tenant, h.Held)
	}
	if release { // PostgreSQL last, so that an interrupted release can be repeated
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

// checkHoldable catches a mistyped name, which would protect nothing.
func (a *Archive) checkHoldable(ctx context.Context, o *TenantOptions, release bool) error {
	if err := CheckTenant(o.Tenant); err != nil {
		return err
	}
	var held, known bool
	err := a.Conn.QueryRow(ctx, `select coalesce((select held from dedup_tenant where tenant = $1), false), exists (select from dedup_scope where `+o.where()+`)
		or exists (select from dedup_archive_file where tenant = $1) or exists (select from dedup_ledger where `+o.where()+`)`, o.Tenant).Scan(&held, &known)
	switch {
	case err != nil:
		return err
	case release && !held:
		return fmt.Errorf("`dedup tenant hold` has not put %s on hold", o.Tenant)
	case !held && !known:
		return fmt.Errorf("nothing is stored about the tenant %s; names are case-sensitive", o.Tenant)
	}
	return nil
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
