package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/archive/store"
)

// erasurePlan is what EraseTenant found before it changed anything.
type erasurePlan struct {
	result    *Erasure
	inventory *inventory      // nil without an archive
	files     []store.Version // to delete
	months    []Month         // to archive first
	repeated  bool            // the tenant has been erased before
}

func (a *Archive) planErasure(ctx context.Context, o *EraseOptions) (*erasurePlan, error) {
	if err := a.LockAsOwner(ctx); err != nil {
		return nil, err
	}
	d, err := a.countTenant(ctx, &o.TenantOptions)
	if err != nil {
		return nil, err
	}
	p := &erasurePlan{result: &Erasure{TenantData: *d, KeptArchive: o.KeepArchive}}
	if err := a.countAtStake(ctx, o, p.result); err != nil {
		return nil, err
	}
	p.result.SharedScopes, err = collect(ctx, a.Conn, pgx.RowTo[string], sharedScopesSQL, o.Tenant)
	if err != nil {
		return nil, err
	}
	if p.inventory, err = a.openIfUsable(ctx, o.Tenant); err != nil {
		return nil, err
	}
	if p.inventory != nil {
		p.files, err = a.erasableFiles(ctx, p.result)
	} else if a.Store == nil && !o.KeepArchive {
		err = a.checkNothingForgotten(ctx)
	}
	if err == nil {
		err = a.checkErasable(ctx, o, p.result)
	}
	if err != nil {
		return nil, err
	}
	if !o.KeepArchive {
		return p, nil
	}
	e := p.result
	e.ArchiveFiles, e.LockedFiles, e.LockedUntil, e.RetainedRows = 0, 0, time.Time{}, 0
	if e.LegalHold {
		return p, nil
	}
	if err := a.Conn.QueryRow(ctx, erasedBeforeSQL, o.Tenant).Scan(&p.repeated); err != nil {
		return nil, err
	}
	return p, a.planArchiving(ctx, o, p)
}

// sharedScopesSQL lists the scopes that the tenant $1 was separated from, while they have data from before that.
const sharedScopesSQL = `
select s.scope
from (select place::text collate "C" as scope, min(at) as at from dedup_action
      where scope >= $1 || ':' and scope < $1 || ';' and kind = '` + state.KindSeparate + `' and split_part(place, ':', 1) <> $1
      group by 1) s
where exists (select from dedup_ledger d where d.scope = s.scope and d.first_seen_at < s.at)
   or exists (select from dedup_event d where d.scope = s.scope and d.seen_at < s.at)
   or exists (select from dedup_archive a join dedup_archive_file f using (sequence)
              where f.tenant = split_part(s.scope, ':', 1) and a.month <= to_char(s.at at time zone 'UTC', 'YYYY-MM'))
order by 1`

const erasedBeforeSQL = `select exists (select from dedup_tenant where tenant = $1 and erased_at is not null)`

// Release 0.2.0 noted an erasure only as an audit event.
const erasableSQL = `select exists (select from dedup_tenant where tenant = $1) or exists (select from dedup_archive_file where tenant = $1)
    or exists (select from dedup_scope where split_part(scope, ':', 1) = $1) or exists (select from dedup_action where kind = 'tenant.erase' and place = $1),
coalesce((select min(tenant) from (select split_part(scope, ':', 1) from dedup_scope union all select tenant from dedup_archive_file) t(tenant)
    where lower(tenant) = lower($1)), ''),
exists (select from dedup_filtered_positions() where known_by <> (select dedup_server()))`

// checkErasable catches a mistyped name. While the ledger awaits a recovery, Live permits an unknown
// tenant: a restore may have removed it, and the filter would bring its keys back from Kafka.
func (a *Archive) checkErasable(ctx context.Context, o *EraseOptions, e *Erasure) error {
	if e.Rows+e.Sightings+e.HourlyCounts+e.Actions > 0 || e.ArchiveFiles+e.LockedFiles > 0 {
		return nil
	}
	var known, awaitsRecovery bool
	var similar string
	switch err := a.Conn.QueryRow(ctx, erasableSQL, o.Tenant).Scan(&known, &similar, &awaitsRecovery); {
	case err != nil || known:
		return err
	case similar != "":
		return fmt.Errorf("nothing is stored about the tenant %s; names are case-sensitive, and there is a tenant %s", o.Tenant, similar)
	case !awaitsRecovery:
		return fmt.Errorf("nothing is stored about the tenant %s: check the name, or list the tenants with dedup report --by tenant", o.Tenant)
	case !o.Live:
		return fmt.Errorf("nothing is stored about the tenant %s: check the name. If a restore removed its rows and Kafka still has them, add --live", o.Tenant)
	}
	return nil
}

// openIfUsable returns nil if there is no archive, or only an empty one that will vanish or is another database's.
func (a *Archive) openIfUsable(ctx context.Context, tenant string) (*inventory, error) {
	if a.Store == nil {
		listed, err := a.inCatalog(ctx, tenant)
		if listed {
			err = fmt.Errorf("the tenant has archived files, but %w", ErrNoStore)
		}
		return nil, err
	}
	v, err := a.open(ctx)
	if errors.Is(err, errNotFirst) {
		return nil, nil
	}
	if err != nil || v.unused() && a.CheckPersistent() != nil {
		return nil, err
	}
	return v, nil
}

// $1: tenant. $2: the oldest month within archive.keep.
const atStakeSQL = `select count(*) filter (where closed_at is null and expires_at > now()),
count(*) filter (where first_seen_at >= ($2 || '-01Z')::timestamptz) + (
    select coalesce(sum(row_count), 0)::bigint from dedup_archive join dedup_archive_file using (sequence)
    where tenant = $1 and kind = 'ledger' and state = 'archived' and (month >= $2 or retain_until > now())),
dedup_held($1)
from dedup_ledger where `

func (a *Archive) countAtStake(ctx context.Context, o *EraseOptions, e *Erasure) error {
	row := a.Conn.QueryRow(ctx, atStakeSQL+o.where(), o.Tenant, string(a.firstRetained(time.Now())))
	if err := row.Scan(&e.LiveKeys, &e.RetainedRows, &e.LegalHold); err != nil {
		return err
	}
	return a.Conn.QueryRow(ctx, "select array(select scope::text from dedup_scope where "+o.where()+" order by scope)").Scan(&e.Scopes)
}

// planArchiving finds the months with online rows, and checks as a run does before a drop.
func (a *Archive) planArchiving(ctx context.Context, o *EraseOptions, p *erasurePlan) error {
	online, err := a.onlineMonths(ctx)
	if err != nil {
		return err
	}
	for _, m := range online {
		var found bool
		sql := fmt.Sprintf("select exists (select from %[2]s where %[1]s) or exists (select from %[3]s where %[1]s) or exists (select from %[4]s where %[1]s)",
			o.where(), m.table(kindLedger), m.table(kindSighting), m.table(tablePack))
		if err := a.Conn.QueryRow(ctx, sql).Scan(&found); err != nil {
			return err
		}
		if found {
			p.months = append(p.months, m)
		}
	}
	if len(p.months) == 0 {
		return nil
	}
	if a.Store == nil {
		return fmt.Errorf("--keep-archive archives the online rows first, but %w", ErrNoStore)
	}
	if err := a.CheckPersistent(); err != nil {
		return err
	}
	if p.inventory == nil { // open says why
		_, err := a.open(ctx)
		return cmp.Or(err, errNotFirst)
	}
	if err := p.inventory.preflight(ctx, o.DryRun); err != nil {
		return err
	}
	for _, m := range p.months {
		if err := p.inventory.checkRules(m); err != nil {
			return err
		}
		if err := a.checkErasures(ctx, m, o.Tenant); err != nil {
			return err
		}
	}
	return nil
}

// checkNothingForgotten is for a command without a store. Forget deletes no file, and only
// the store can tell whose files it took from the catalog.
func (a *Archive) checkNothingForgotten(ctx context.Context) error {
	n, err := a.count(ctx, source{table: "dedup_action", where: "kind = 'catalog.forget'"})
	if n > 0 {
		return fmt.Errorf("files given up with `dedup archive forget` may still hold the tenant's rows, but %w. If the archive is gone, use an empty directory", ErrNoStore)
	}
	return err
}

func (a *Archive) inCatalog(ctx context.Context, tenant string) (listed bool, err error) {
	err = a.Conn.QueryRow(ctx, "select exists (select from dedup_archive_file where tenant = $1)", tenant).Scan(&listed)
	return listed, err
}

// tenantVersions lists the object versions in the tenant's folder.
func (a *Archive) tenantVersions(ctx context.Context, tenant string) ([]store.Version, error) {
	versions, err := a.Store.Versions(ctx, DataPrefix+tenant+"/")
	if err != nil {
		return nil, err
	}
	// On a case-insensitive file system, acme and ACME share a folder.
	others, err := collect(ctx, a.Conn, pgx.RowTo[string], "select sha256 from dedup_archive_file where lower(tenant) = lower($1) and tenant <> $1", tenant)
	return slices.DeleteFunc(versions, func(v store.Version) bool {
		return slices.ContainsFunc(others, func(hash string) bool { return strings.Contains(v.Name, hash) })
	}), err
}

// erasableFiles lists the tenant's unlocked object versions and counts the rest.
func (a *Archive) erasableFiles(ctx context.Context, e *Erasure) (free []store.Version, err error) {
	versions, err := a.tenantVersions(ctx, e.Tenant)
	if err != nil {
		return nil, err
	}
	holds := make([]store.Hold, len(versions))
	err = a.each(ctx, "checking archive files", len(versions), func(ctx context.Context, i int) (err error) {
		holds[i], err = a.Store.Hold(ctx, versions[i])
		return err
	})
	for i, h := range holds {
		if !h.Locked() {
			free = append(free, versions[i])
		}
		e.LegalHold, e.LockedUntil = e.LegalHold || h.Legal, later(e.LockedUntil, h.Until)
	}
	e.ArchiveFiles, e.LockedFiles = len(free), len(versions)-len(free)
	return free, err
}

// returnedSQL lists the tenants whose erasure a restore has undone in the three tables.
const returnedSQL = `select tenant, erased_at, kept_archive, held from dedup_tenant where erasing and tenant in (
    select t.tenant from %s d join dedup_tenant t on t.erasing and t.tenant = split_part(d.scope, ':', 1) and d.first_seen_at <= t.erased_at union
    select t.tenant from %s d join dedup_tenant t on t.erasing and t.tenant = split_part(d.scope, ':', 1) and d.seen_at <= t.erased_at union
    select t.tenant from %s d join dedup_tenant t on t.erasing and t.tenant = split_part(d.scope, ':', 1) and d.seen_at <= t.erased_at) order by 1`

// UndoneErasure is an erasure whose rows are back in PostgreSQL.
type UndoneErasure struct {
	Tenant      string    `json:"tenant"`
	At          time.Time `json:"at"`
	KeptArchive bool      `json:"keptArchive"`
	Held        bool      `json:"held"` // it cannot be repeated yet
}

func (u UndoneErasure) String() string {
	command := "dedup tenant erase " + u.Tenant
	if u.KeptArchive {
		command += " --keep-archive"
	}
	var after string
	if u.Held {
		after = " once its legal hold is released"
	}
	return fmt.Sprintf("%s was erased on %s, and a restore brought rows back: if that was a mistake, run `dedup tenant reinstate %[1]s`; otherwise repeat `%[3]s`%s",
		u.Tenant, u.At.UTC().Format(time.DateOnly), command, after)
}

func (a *Archive) undoneErasures(ctx context.Context, table func(kind string) string) ([]UndoneErasure, error) {
	if n, err := a.count(ctx, source{table: "dedup_tenant", where: "erasing"}); err != nil || n == 0 {
		return []UndoneErasure{}, err
	}
	return collect(ctx, a.Conn, pgx.RowToStructByPos[UndoneErasure], fmt.Sprintf(returnedSQL, table(kindLedger), table(kindSighting), table(tablePack)))
}

// checkErasures refuses to archive an erased tenant again. With keeping, only that tenant
// matters, and it may repeat an erasure that kept the archive.
func (a *Archive) checkErasures(ctx context.Context, m Month, keeping string) error {
	undone, err := a.undoneErasures(ctx, m.table)
	var reasons []string
	for _, u := range undone {
		if keeping == "" || u.Tenant == keeping && !u.KeptArchive {
			reasons = append(reasons, u.String())
		}
	}
	if len(reasons) > 0 {
		return fmt.Errorf("the tenant %s", strings.Join(reasons, "; "))
	}
	return err
}
