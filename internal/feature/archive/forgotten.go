package archive

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/archive/store"
)

// ErrForgotten comes with a result that lacks the rows of files which Forget gave up.
var ErrForgotten = errors.New("rows are missing: `dedup archive forget` gave up files")

// anyTenant stands for the unknown tenants of a manifest that was given up.
const anyTenant = "*"

// forgotten returns the files of m that were given up, unless they were erased or have expired since.
func (c *custody) forgotten(m *manifest) []*file {
	x := c.Amended[m.Sequence]
	return slices.DeleteFunc(slices.Clone(m.all), func(f *file) bool {
		erased := func(t tenantState) bool {
			return t.Tenant == f.Tenant && !t.KeptArchive && t.ErasedAt != nil && t.ErasedAt.After(m.CreatedAt)
		}
		return !slices.Contains(x.Lost, f.ordinal) || f.Kind == kindIndex || x.Expired && !slices.Contains(x.Kept, f.Tenant) || slices.ContainsFunc(c.Tenants, erased)
	})
}

// droppedExport is an export whose rows have left PostgreSQL.
type droppedExport struct {
	Sequence int
	Month    Month
	SHA256   string
	Listed   bool // the catalog has files of it
}

const droppedSQL = `select sequence, month, sha256, exists (select from dedup_archive_file f where f.sequence = a.sequence)
from dedup_archive a where state = 'archived' order by sequence`

// readLosses returns, by month, the tenants whose ledger rows or sightings were given up.
func (c *custody) readLosses(ctx context.Context, s store.Store, exports []droppedExport) (map[Month][]string, error) {
	lost := map[Month][]string{}
	for _, e := range exports {
		switch x := c.Amended[e.Sequence]; {
		case x.Expired && len(x.Kept) == 0:
		case x.Manifest != nil && (!e.Listed || len(x.Lost) > 0):
			lost[e.Month] = append(lost[e.Month], anyTenant)
		case len(x.Lost) > 0:
			m, err := readManifest(ctx, s, e.Sequence, e.SHA256)
			if err != nil {
				return nil, err
			}
			m.all = m.Files
			for _, f := range c.forgotten(m) {
				if f.Kind != kindAction {
					lost[e.Month] = append(lost[e.Month], f.Tenant)
				}
			}
		}
	}
	return lost, nil
}

// forgottenMonths returns the months of which the tenant's rows were given up.
func (a *Archive) forgottenMonths(ctx context.Context, tenant string) ([]Month, error) {
	if a.Store == nil {
		return nil, a.checkNothingForgotten(ctx)
	}
	v, err := a.survey(ctx)
	if err != nil {
		return nil, err
	}
	if v.custodyErr != nil {
		return nil, adviseOnLoss(v.custodyErr)
	}
	exports, err := collect(ctx, a.Conn, pgx.RowToStructByPos[droppedExport], droppedSQL)
	if err != nil {
		return nil, err
	}
	lost, err := v.custody.readLosses(ctx, a.Store, exports)
	maps.DeleteFunc(lost, func(_ Month, tenants []string) bool {
		return !slices.Contains(tenants, tenant) && !slices.Contains(tenants, anyTenant)
	})
	return slices.Sorted(maps.Keys(lost)), adviseOnLoss(err)
}

// custodyPin changes whenever the result of readLosses can.
type custodyPin struct {
	Sequence int
	SHA256   string
	Dropped  int
}

const custodyPinSQL = `select custody, custody_sha256, (select count(*) from dedup_archive where state = 'archived') from dedup_archive_owner where custody > 0`

// knownLosses caches the result of readLosses.
type knownLosses struct {
	pin     custodyPin
	tenants map[Month][]string
}

// forgottenTenants only logs a record that it cannot read, so that the files are still searched.
func (s *Searcher) forgottenTenants(ctx context.Context) (map[Month][]string, error) {
	pins, err := query(ctx, s.ledger, pgx.RowToStructByPos[custodyPin], custodyPinSQL)
	if err != nil || len(pins) == 0 {
		return nil, err
	}
	if known := s.losses.Load(); known != nil && known.pin == pins[0] {
		return known.tenants, nil
	}
	exports, err := query(ctx, s.ledger, pgx.RowToStructByPos[droppedExport], droppedSQL)
	if err != nil {
		return nil, err
	}
	known := &knownLosses{pin: pins[0]}
	c, err := readCustody(ctx, s.store, known.pin.Sequence, known.pin.SHA256)
	if err == nil {
		known.tenants, err = c.readLosses(ctx, s.store, exports)
	}
	if err == nil {
		s.losses.Store(known)
	} else {
		s.log.WarnContext(ctx, "cannot look for forgotten archive files", "error", err)
	}
	if len(known.tenants) > 0 {
		s.log.WarnContext(ctx, "searches lack the files that `dedup archive forget` gave up", "months", len(known.tenants))
	}
	return known.tenants, nil
}
