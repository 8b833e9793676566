package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/client"
	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
)

const (
	unknownTTL = time.Minute
	// hintTimeout bounds what a search that does not ask for the archive waits for the store.
	hintTimeout = time.Second
)

// unknownMonths caches the exports that the store holds and the catalog lacks, as after the
// loss of the database.
type unknownMonths struct {
	mu      sync.Mutex
	known   int // manifests in the catalog at the time
	at      time.Time
	tenants map[Month][]string
}

type catalogEnd struct {
	Known   int
	Pending []string
}

// skipUnknown reports the months of q that a search through the catalog cannot see.
func (v *view) skipUnknown(ctx context.Context, q *search) error {
	if v.searcher.store == nil {
		return nil
	}
	months, err := v.searcher.unknownExports(ctx, v.include)
	if err != nil {
		return err
	}
	reason := client.SkippedExcluded
	if v.include {
		reason = client.SkippedUnavailable
	}
	if err := v.skipErasedOnline(ctx, q, reason); err != nil {
		return err
	}

	var lost map[Month][]string
	if v.include {
		if lost, err = v.searcher.forgottenTenants(ctx); err != nil {
			return err
		}
	}
	visible := func(tenant string) bool {
		if tenant == anyTenant {
			return true
		}
		if q.scope != "" && q.scope != ledger.UnreadableScope && tenant != ledger.Tenant(q.scope) {
			return false
		}
		return q.tenants.AllTenants() || tenant != noTenant && q.tenants.MayTenant(tenant)
	}
	first, last := q.months()
	for _, unseen := range []map[Month][]string{months, lost} {
		for month, tenants := range unseen {
			if first <= month && month <= last && slices.ContainsFunc(tenants, visible) {
				v.reasons[month] = reason
			}
		}
	}
	return nil
}

// Searches read no export of a month that is online. An erasure therefore moves the rows that it keeps to a
// later part, but a filter that repeats it after a restore cannot. $1 to $3 are as in monthsSQL.
const erasedOnlineSQL = `select distinct a.month
from dedup_decision erasure
join dedup_archive_file f on f.tenant = erasure.doc->>'place' and f.kind in ('ledger', 'sighting')
join dedup_archive a on a.sequence = f.sequence and a.state = 'exported' and a.created_at < (erasure.doc->>'at')::timestamptz
where erasure.kind = 'tenant.erase' and erasure.erase_table is null
  and ` + inMonthsSQL + `($3::text[] is null or f.tenant = any($3))
  and not exists (select from dedup_archive later join dedup_archive_file moved on moved.sequence = later.sequence
                  where later.month = a.month and later.state = 'archived' and later.sequence > a.sequence and moved.tenant = f.tenant)`

// skipErasedOnline reports the online months whose export alone has rows of a tenant of q.
func (v *view) skipErasedOnline(ctx context.Context, q *search, reason string) error {
	bounds, err := v.searcher.bounds(ctx, q)
	if err != nil {
		return err
	}
	months, err := query(ctx, v.searcher.ledger, pgx.RowTo[Month], erasedOnlineSQL, bounds...)
	if len(months) > 0 && v.include {
		v.searcher.log.WarnContext(ctx, "an erasure was repeated after a restore, and searches lack the rows that it has kept: run `dedup archive adopt`", "months", len(months))
	}
	for _, month := range months {
		v.reasons[month] = reason
	}
	return err
}

// unknownExports makes one request if nothing is unknown. Unless needed, it accepts an
// earlier answer or none.
func (s *Searcher) unknownExports(ctx context.Context, needed bool) (map[Month][]string, error) {
	ends, err := query(ctx, s.ledger, pgx.RowToStructByPos[catalogEnd], "select (select coalesce(max(sequence), 0) from dedup_archive), pending from dedup_archive_owner")
	if err != nil || len(ends) == 0 {
		return nil, err
	}
	u, end := &s.unknown, ends[0]
	u.mu.Lock()
	months, fresh := u.tenants, u.known == end.Known && time.Since(u.at) < unknownTTL
	u.mu.Unlock()
	if fresh && (!needed || len(months) > 0) {
		return months, nil
	}
	if !needed {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, hintTimeout)
		defer cancel()
	}
	if months, err = s.readUnknown(ctx, end); err != nil && needed {
		if s.log.WarnContext(ctx, "cannot look for new manifests", "error", err); end.Known == 0 { // no month could report the failure
			return nil, fmt.Errorf("reading the archive: %w", err)
		}
	}
	if len(months) > 0 {
		s.log.WarnContext(ctx, "the archive has months that PostgreSQL does not know: run `dedup archive adopt`", "months", len(months))
	}
	if err == nil || !needed && len(months) == 0 {
		u.mu.Lock()
		u.known, u.at, u.tenants = end.Known, time.Now(), months
		u.mu.Unlock()
	}
	return months, nil
}

// readUnknown returns the tenants of each unknown export, as far as it gets.
func (s *Searcher) readUnknown(ctx context.Context, end catalogEnd) (map[Month][]string, error) {
	months := map[Month][]string{}
	for n := end.Known + 1; ; n++ {
		m, err := readManifest(ctx, s.store, n, "")
		if errors.Is(err, store.ErrMissing) {
			return months, nil
		} else if err != nil {
			return months, err
		}
		if slices.Contains(end.Pending, m.sha256) { // a run is publishing it; its rows are still online
			continue
		}
		for _, f := range m.Files {
			if f.Kind != kindIndex {
				months[m.Month] = append(months[m.Month], f.Tenant)
			}
		}
	}
}
