package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
)

// erasePages is how much of a table one transaction erases, while it holds the scope locks.
const erasePages = 256

// EraseOptions select what EraseTenant removes.
type EraseOptions struct {
	TenantOptions
	KeepArchive bool
	Live        bool // allow erasing live keys, whose resends become NEW
	// Evict removes cache entries from Redis.
	Evict func(context.Context, []ledger.Key) error
}

// Erasure is the result of EraseTenant. Actions are counted but kept.
type Erasure struct {
	TenantData
	State       string    `json:"state,omitempty"` // begun or done
	LiveKeys    int64     `json:"liveKeys"`        // each may have a cache entry
	KeptArchive bool      `json:"keptArchive"`
	LockedFiles int       `json:"lockedFiles"` // kept by Object Lock; not in ArchiveFiles
	LockedUntil time.Time `json:"lockedUntil,omitzero"`
	LegalHold   bool      `json:"legalHold"` // set by `dedup tenant hold` or on a file; prevents the erasure
	// RetainedRows are the ledger rows, online or archived, that are erased within archive.keep.
	RetainedRows int64 `json:"retainedRows"`
	// ArchivedRows are the online ledger rows that KeepArchive archived first.
	ArchivedRows int64 `json:"archivedRows"`
	// Scopes are all of the tenant's ledger scopes. Topics without tenants share the tenant "default".
	Scopes []string `json:"-"`
	// SharedScopes keep rows from before `dedup topics separate`, of which some may be the tenant's.
	SharedScopes []string `json:"sharedScopes,omitempty"`
	// Untrimmed names each month whose export still repeats the rows that KeepArchive archived, and why.
	Untrimmed []string `json:"untrimmed,omitempty"`
}

// Incomplete returns what the erasure has left undone, or nil.
func (e *Erasure) Incomplete() error {
	var left []error
	for _, scope := range e.SharedScopes {
		left = append(left, fmt.Errorf("the scope %s keeps rows from before its tenants were separated, and the ledger cannot tell which are %s's; "+
			"`dedup tenant erase %[3]s` erases them all, and also the keys of every other scope of %[3]s, which its dry run names", scope, e.Tenant, ledger.Tenant(scope)))
	}
	for _, month := range e.Untrimmed {
		left = append(left, fmt.Errorf("an earlier export still has the tenant's rows, until the month is exported again; see `dedup archive verify`. %s", month))
	}
	return errors.Join(left...)
}

// EraseTenant removes a tenant's data. Repeat it after an interruption, or when Object
// Lock has expired.
func (a *Archive) EraseTenant(ctx context.Context, o *EraseOptions) (*Erasure, error) {
	p, err := a.planErasure(ctx, o)
	if err != nil {
		return nil, err
	}
	e := p.result
	switch {
	case o.DryRun:
		return e, nil
	case e.LegalHold:
		return nil, fmt.Errorf("%s is under a legal hold, so nothing was erased: release it with `dedup tenant hold %[1]s --release --reason WHY`, or wherever it was set", o.Tenant)
	case e.LiveKeys > 0 && !o.Live:
		return nil, fmt.Errorf("%s has live keys (%d), whose resends would be NEW again: stop the traffic of all its scopes (%s), then add --live",
			o.Tenant, e.LiveKeys, strings.Join(e.Scopes, ", "))
	}
	e.State = "begun"
	started := struct {
		*Erasure
		Outcome string `json:"outcome"` // audit logs show an event without it as done
	}{e, "started"}
	if err := a.audit(ctx, "tenant.erase", o.Tenant, o.Reason, started); err != nil {
		return nil, err
	}
	if err := a.erase(ctx, o, p); err != nil {
		return nil, fmt.Errorf("the erasure is incomplete; run it again: %w", err)
	}
	e.State = "done"
	return e, a.audit(ctx, "tenant.erase", o.Tenant, o.Reason, e)
}

// erase notes the erasure in the archive after the rows are gone: a backup that still has
// any of them then lacks that record, which stops its runs.
func (a *Archive) erase(ctx context.Context, o *EraseOptions, p *erasurePlan) (err error) {
	v, condition := p.inventory, o.where()
	if v != nil {
		if err := v.claim(ctx, false); err != nil {
			return err
		}
	}
	if o.KeepArchive {
		if condition, err = a.archiveTenant(ctx, o, p); err != nil {
			return err
		}
	}
	if err := a.eraseRows(ctx, o, condition); err != nil {
		return err
	}
	err = a.exec(ctx, `insert into dedup_tenant (tenant, erased_at, kept_archive) values ($1, clock_timestamp(), $2)
		on conflict (tenant) do update set erased_at = excluded.erased_at, kept_archive = $2, erasing = false`, o.Tenant, o.KeepArchive)
	if err != nil || v == nil {
		return err
	}
	if err := v.writeCustody(ctx, nil); err != nil {
		return err
	}

	switch {
	case !o.KeepArchive:
		return v.eraseFiles(ctx, o.Tenant, p.files)
	case p.repeated: // a restore may have put months online whose exports alone have the rows now
		_, err = v.detachMissingRows(ctx)
	}
	return err
}

// The rows that are unchanged since before the export are certainly in it.
const noteRowsSQL = `drop table if exists pg_temp.dedup_unchanged;
create table pg_temp.dedup_unchanged (relation oid, place tid, version xid, primary key (relation, place))`

// archiveTenant exports the tenant's online rows as detached parts. condition selects the
// rows that may then be erased.
func (a *Archive) archiveTenant(ctx context.Context, o *EraseOptions, p *erasurePlan) (condition string, err error) {
	if err := a.exec(ctx, noteRowsSQL); err != nil {
		return "", err
	}
	for _, month := range p.months {
		sources := monthSources(month)
		for i := range sources {
			sources[i].where += " and " + o.where()
		}
		if err := a.noteVersions(ctx, sources[:2]); err != nil {
			return "", err
		}

		sources[0].where += " and " + notReturned("first_seen_at")
		sources[1].where += " and " + notReturned("seen_at")
		m, err := p.inventory.exportMonth(ctx, month, exportOptions{sources: sources, selection: selectOnline, lasting: true})
		if err != nil {
			return "", fmt.Errorf("archiving %s: %w", month, err)
		}
		if m != nil {
			p.result.ArchivedRows += m.Rows[kindLedger]
		}

		// An export that cannot be read must not stop an erasure.
		err = p.inventory.trimExports(ctx, month)
		unreadable := errors.Is(err, errNotTrimmed) || errors.Is(err, errChanged) || errors.Is(err, store.ErrFrozen)
		if unreadable {
			p.result.Untrimmed = append(p.result.Untrimmed, fmt.Sprintf("%s: %v", month, err))
		} else if err != nil {
			return "", fmt.Errorf("rewriting the export of %s: %w", month, err)
		}
	}
	return o.where() + " and exists (select from pg_temp.dedup_unchanged u where u.relation = d.tableoid and u.place = d.ctid and u.version = d.xmin)", nil
}

// notReturned leaves out the rows that a restore has brought back. The undone erasure has archived
// those that it was to keep, so the others are from before an erasure that kept nothing.
func notReturned(timeColumn string) string {
	return `not exists (select from dedup_tenant undone where undone.erasing
    and undone.tenant = split_part(scope, ':', 1) and undone.erased_at >= ` + timeColumn + ")"
}

// noteVersions notes a pack once, although each of its events names it.
func (a *Archive) noteVersions(ctx context.Context, sources []source) error {
	for _, s := range sources {
		if err := a.exec(ctx, "insert into pg_temp.dedup_unchanged select tableoid, ctid, xmin"+s.from()+" on conflict do nothing"); err != nil {
			return err
		}
	}
	return nil
}

// eraseFiles publishes the erasure first, so that Verify never misses the files.
func (v *inventory) eraseFiles(ctx context.Context, tenant string, files []store.Version) error {
	listed, err := v.inCatalog(ctx, tenant)
	if listed {
		err = v.publish(ctx, &manifest{Erased: tenant})
	}
	if err != nil {
		return err
	}
	return v.each(ctx, "deleting archive files", len(files), func(ctx context.Context, i int) error { return v.Store.Delete(ctx, files[i]) })
}

// The pattern also finds partitions that were detached by hand. dedup_day comes last,
// because a background job refills it from dedup_hour. Packs come before the events that they may become.
const tenantTablesSQL = `select name from (select relname::text from pg_class
where relnamespace = 'public'::regnamespace and relkind = 'r' and relname ~ '^dedup_((ledger|pack|sighting)_\d{4}_\d\d|hour|handled|day)$'
union all ` + restoredSQL + `) t(name) order by name = 'dedup_day', name`

// The sums of events name keys and partners. The job that holds this lock rebuilds them.
const dropSumsSQL = `select pg_advisory_xact_lock(hashtext('dedup_sums')); delete from dedup_sum_day`

// Without a holder, a retry-loop monitor that is in the middle of a run cannot save the keys again.
const unwatchSQL = `
update dedup_watch set holder = null, until = '-infinity', seen = jsonb_build_object(
    'watched', jsonb_path_query_array(seen, '$.watched[*] ? (!(@.scope starts with $t))', jsonb_build_object('t', $1::text)),
    'storms', jsonb_path_query_array(seen, '$.storms[*] ? (!(@ starts with $t))', jsonb_build_object('t', $1::text)))`

// eraseRows deletes the rows d of the months that meet condition, and all the tenant's rows elsewhere.
func (a *Archive) eraseRows(ctx context.Context, o *EraseOptions, condition string) error {
	tables, err := collect(ctx, a.Conn, pgx.RowTo[string], tenantTablesSQL)
	if err != nil {
		return err
	}
	for _, table := range tables {
		where := o.where()
		if strings.HasPrefix(table, "dedup_ledger_") || strings.HasPrefix(table, "dedup_sighting_") || strings.HasPrefix(table, "dedup_pack_") {
			where = condition
		}
		if err := a.eraseTable(ctx, o, table, where); err != nil {
			return fmt.Errorf("%s: %w", table, err)
		}
	}
	if err := a.exec(ctx, dropSumsSQL); err != nil {
		return fmt.Errorf("dedup_sum_day: %w", err)
	}
	if err := a.exec(ctx, unwatchSQL, o.Tenant+":"); err != nil {
		return fmt.Errorf("dedup_watch: %w", err)
	}
	left, err := a.countTenant(ctx, &o.TenantOptions)
	if err == nil && left.Rows+left.Sightings+left.HourlyCounts > 0 {
		err = errors.New("the tenant is still sending messages; stop its traffic")
	}
	return err
}

func (a *Archive) eraseTable(ctx context.Context, o *EraseOptions, table, where string) error {
	var pages int64
	if err := a.Conn.QueryRow(ctx, "select pg_relation_size($1::text::regclass) / current_setting('block_size')::int", table).Scan(&pages); err != nil || pages == 0 {
		return err
	}
	advance := a.step("erasing from "+table, pages)
	for page := int64(0); page < pages; page += erasePages {
		sql := fmt.Sprintf("delete from %s d where ctid >= '(%d,0)' and ctid < '(%d,0)' and %s", table, page, page+erasePages, where)
		err := a.transaction(ctx, func() error {
			if err := a.exec(ctx, "select from dedup_scope where "+o.where()+" order by scope for no key update"); err != nil {
				return err
			}
			if strings.HasPrefix(table, "dedup_ledger_") {
				return a.eraseKeys(ctx, o, sql)
			}
			return a.exec(ctx, sql)
		})
		if err != nil {
			return err
		}
		advance(min(erasePages, pages-page))
	}
	return nil
}

// eraseKeys evicts before the commit: Redis keys are hashed, so only the rows can name
// them. An entry may briefly outlive its window.
func (a *Archive) eraseKeys(ctx context.Context, o *EraseOptions, deleteSQL string) error {
	if !o.Live { // spare keys registered since the check
		deleteSQL += " and (closed_at is not null or expires_at <= now())"
	}
	keys, err := collect(ctx, a.Conn, pgx.RowToStructByNameLax[ledger.Key],
		"with d as ("+deleteSQL+" returning scope, key, expires_at) select scope, key from d where expires_at > now() - interval '1 day'")
	if err != nil || len(keys) == 0 {
		return err
	}
	return o.Evict(ctx, keys)
}
