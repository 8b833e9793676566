package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"dedupledger/internal/feature/archive/store"
)

// TenantOptions are common to ExportTenant and EraseTenant.
type TenantOptions struct {
	Tenant, Reason string
	DryRun         bool
}

// where selects the tenant's rows. CheckTenant must have passed.
func (o *TenantOptions) where() string {
	return fmt.Sprintf("scope >= '%s:' and scope < '%[1]s;'", o.Tenant)
}

func (o *TenantOptions) sources() (all []source) {
	for _, kind := range append(monthKinds(), kindHour) {
		s := source{kind: kind, table: "dedup_" + kind, where: o.where()}
		if kind == kindSighting {
			s.packs = "dedup_" + tablePack
		}
		all = append(all, s)
	}
	return all
}

// TenantData counts what is stored about a tenant.
type TenantData struct {
	Tenant       string `json:"tenant"`
	DryRun       bool   `json:"dryRun"`
	Rows         int64  `json:"rows"` // in PostgreSQL, like the next three
	Sightings    int64  `json:"sightings"`
	Actions      int64  `json:"actions"`
	HourlyCounts int64  `json:"hourlyCounts"`
	ArchiveFiles int    `json:"archiveFiles"`
}

func (d *TenantData) set(rows map[string]int64) {
	d.Rows, d.Sightings, d.Actions, d.HourlyCounts = rows[kindLedger], rows[kindSighting], rows[kindAction], rows[kindHour]
}

func (a *Archive) countTenant(ctx context.Context, o *TenantOptions) (d *TenantData, err error) {
	if err := CheckTenant(o.Tenant); err != nil {
		return nil, err
	}
	rows, advance := map[string]int64{}, a.step("counting rows", int64(len(o.sources())))
	for _, s := range o.sources() {
		if rows[s.kind], err = a.count(ctx, s); err != nil {
			return nil, err
		}
		advance(1)
	}
	d = &TenantData{Tenant: o.Tenant, DryRun: o.DryRun}
	d.set(rows)
	return d, nil
}

// ExportTenant writes a tenant's online and archived rows to a new or empty directory.
func (a *Archive) ExportTenant(ctx context.Context, o *TenantOptions, dir string) (*TenantData, error) {
	if present, _ := os.ReadDir(dir); len(present) > 0 { // other errors surface when it is created
		return nil, fmt.Errorf("%s is not empty: choose a new directory", dir)
	}
	if err := a.lock(ctx); err != nil { // no month may move meanwhile
		return nil, err
	}
	d, err := a.countTenant(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := a.CheckCatalog(ctx); err != nil {
		return nil, err
	}
	lost, err := a.forgottenMonths(ctx, o.Tenant)
	if err != nil {
		return nil, err
	}
	var incomplete error
	sumsName := sumsFile
	if len(lost) > 0 {
		incomplete, sumsName = fmt.Errorf("the export has all that is left, but %w of %v", ErrForgotten, lost), sumsName+".incomplete"
	}
	archived, err := collect(ctx, a.Conn, scanEntry, entriesSQL+"f.tenant = $1 and f.kind <> 'action'"+entriesOrder, o.Tenant)
	switch d.ArchiveFiles = len(archived); {
	case err != nil:
		return nil, err
	case o.DryRun:
		return d, incomplete
	case len(archived) > 0 && a.Store == nil:
		return nil, ErrNoStore
	case *d == TenantData{Tenant: o.Tenant} && incomplete == nil:
		return nil, fmt.Errorf("nothing is stored about the tenant %s; names are case-sensitive", o.Tenant)
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	if err := a.writeTenant(ctx, store.NewDir(dir), o, archived, d, sumsName); err != nil {
		return nil, fmt.Errorf("the export in %s is incomplete: %w", dir, err)
	}
	return d, cmp.Or(a.audit(ctx, "tenant.export", o.Tenant, o.Reason, d), incomplete)
}

// CheckCatalog refuses to answer from a catalog that lacks stored manifests.
func (a *Archive) CheckCatalog(ctx context.Context) error {
	if a.Store == nil {
		return nil
	}
	v, err := a.survey(ctx)
	if err == nil && v.manifests > len(v.chain) {
		err = v.checkRecords(ctx)
	}
	return err
}

// writeTenant writes the checksum list last, as the sign of a complete export.
func (a *Archive) writeTenant(ctx context.Context, to store.Store, o *TenantOptions, archived []*entry, d *TenantData, sumsName string) error {
	var sums strings.Builder
	v := &inventory{Archive: a}
	if err := v.readCatalog(ctx); err != nil {
		return err
	}
	advance := a.step("copying archive files", int64(len(archived)))
	for _, f := range archived {
		data, _, err := f.fetch(ctx, a.Store, f.Month)
		if advance(1); expired(a.keepUntil(v.chain[f.Sequence-1]), err) {
			d.ArchiveFiles--
			continue
		}
		if err != nil {
			return err
		}
		if err := to.Put(ctx, f.name(f.Month), data, store.PutOptions{}); err != nil && !errors.Is(err, store.ErrExists) { // two parts can share a file
			return err
		}
		fmt.Fprintf(&sums, "%s  %s\n", f.SHA256, f.name(f.Month))
	}
	e := a.newExporter(to, "online", false)
	if err := e.write(ctx, o.sources()); err != nil {
		return err
	}
	if err := e.compare(ctx); err != nil {
		return err
	}
	d.set(e.manifest.Rows)
	for _, f := range e.manifest.Files {
		fmt.Fprintf(&sums, "%s  %s\n", f.SHA256, f.name(e.manifest.Month))
	}
	move, err := a.describeMove(ctx, o, e.manifest)
	if err != nil {
		return err
	}
	if err := to.Put(ctx, moveFile, move, store.PutOptions{}); err != nil {
		return err
	}
	fmt.Fprintf(&sums, "%s  %s\n", hashOf(move), moveFile)
	return to.Put(ctx, sumsName, []byte(sums.String()), store.PutOptions{})
}
