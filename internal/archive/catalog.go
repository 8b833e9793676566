package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/archive/store"
)

// manifestCounts returns the catalog's manifest hashes and the number of stored manifests.
func (a *Archive) manifestCounts(ctx context.Context) (hashes []string, stored int, err error) {
	if a.Store == nil {
		return nil, 0, ErrNoStore
	}
	if hashes, err = collect(ctx, a.Conn, pgx.RowTo[string], "select sha256 from dedup_archive order by sequence"); err != nil {
		return nil, 0, fmt.Errorf("reading the archive catalog: %w", err)
	}
	names, err := a.Store.List(ctx, ManifestPrefix)
	return hashes, len(slices.DeleteFunc(names, func(name string) bool { return !manifestPath.MatchString(name) })), err
}

// Check verifies cheaply that the store is reachable and is this ledger's archive.
// behind reports manifests that the catalog lacks.
func (a *Archive) Check(ctx context.Context) (behind bool, err error) {
	hashes, stored, err := a.manifestCounts(ctx)
	switch {
	case err != nil:
		return false, err
	case stored < len(hashes):
		return false, fmt.Errorf("%s holds %d of this ledger's %d manifests: correct the archive settings or restore the missing files", a.Store, stored, len(hashes))
	case stored == 0:
		return false, nil
	}
	want := ""
	if stored == len(hashes) {
		want = hashes[stored-1]
	}
	newest, err := a.readManifest(ctx, stored, want)
	if err != nil {
		return false, err
	}
	id, err := a.LedgerID(ctx)
	if err != nil {
		return false, err
	}
	if newest.Ledger != id {
		return false, fmt.Errorf("%s is the archive of another ledger (%q): use a different prefix or directory", a.Store, newest.Ledger)
	}
	return stored > len(hashes), nil
}

// LedgerID returns the ID of the connected ledger.
func (a *Archive) LedgerID(ctx context.Context) (id string, err error) {
	err = a.Conn.QueryRow(ctx, "select ledger_id::text from dedup_meta").Scan(&id)
	return id, err
}

const markArchivedSQL = `update dedup_archive set state = 'archived'
where state = 'exported' and to_regclass('dedup_ledger_' || replace(month, '-', '_')) is null`

// catchUp records the manifests that the catalog lacks after a crash or a database restore.
func (a *Archive) catchUp(ctx context.Context) error {
	behind, err := a.Check(ctx)
	if err != nil {
		return err
	}
	if behind {
		c, known, err := a.readChain(ctx)
		if err != nil {
			return err
		}
		for _, m := range c[known:] {
			if err := a.record(ctx, m.Sequence, m.sha256); err != nil {
				return err
			}
		}
	}
	return a.exec(ctx, markArchivedSQL)
}

// publish appends m to the chain. Of two writers, the conditional put lets one win.
func (a *Archive) publish(ctx context.Context, m *manifest) error {
	err := a.Conn.QueryRow(ctx, `select ledger_id::text, now(), coalesce(l.sequence, 0) + 1, coalesce(l.sha256, '')
		from dedup_meta left join (select * from dedup_archive order by sequence desc limit 1) l on true`).
		Scan(&m.Ledger, &m.CreatedAt, &m.Sequence, &m.Previous)
	if err != nil {
		return err
	}
	m.Format, m.CreatedAt = formatVersion, m.CreatedAt.UTC()
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	err = a.Store.Put(ctx, manifestName(m.Sequence), data, store.PutOptions{RetainUntil: m.CreatedAt.Add(a.Retention)})
	if errors.Is(err, store.ErrExists) {
		return fmt.Errorf("another writer added a manifest first; run again: %w", err)
	}
	if err != nil {
		return err
	}
	return a.record(ctx, m.Sequence, hashOf(data))
}

const recordSQL = `
with erased as (delete from dedup_archive_file where tenant = $6 and $6 <> ''),
replaced as (update dedup_archive set state = 'replaced' where month = $3 and part = $4)
insert into dedup_archive (sequence, sha256, month, part, created_at, state)
values ($1, $2, nullif($3, ''), $4, $5, case when $6 = '' then 'exported' else 'erasure' end)`

// record reads a manifest back and enters it in the catalog.
func (a *Archive) record(ctx context.Context, sequence int, hash string) error {
	m, err := a.readManifest(ctx, sequence, hash)
	if err != nil {
		return err
	}
	return a.transaction(ctx, pgx.ReadCommitted, func() error {
		if err := a.exec(ctx, recordSQL, sequence, hash, m.Month, m.Part, m.CreatedAt, m.Erased); err != nil {
			return err
		}
		_, err := a.Conn.CopyFrom(ctx, pgx.Identifier{"dedup_archive_file"},
			[]string{"sequence", "ordinal", "kind", "tenant", "row_count", "bytes", "sha256", "first_ordinal"},
			pgx.CopyFromSlice(len(m.Files), func(i int) ([]any, error) {
				f := m.Files[i]
				return []any{sequence, i, f.Kind, f.Tenant, f.Rows, f.Bytes, f.SHA256, f.First}, nil
			}))
		return err
	})
}

// Export summarizes one export of a month.
type Export struct {
	Month     Month     `json:"month"`
	Part      int       `json:"part"`
	State     string    `json:"state"` // exported: still in PostgreSQL; archived: dropped there
	Rows      int64     `json:"rows"`
	Sightings int64     `json:"sightings"`
	Actions   int64     `json:"actions"`
	Files     int64     `json:"files"`
	Bytes     int64     `json:"bytes"`
	CreatedAt time.Time `json:"createdAt"`
	Manifest  int       `json:"manifest"`
}

const listSQL = `
select month, part, state, coalesce(sum(row_count) filter (where kind = 'ledger'), 0), coalesce(sum(row_count) filter (where kind = 'sighting'), 0),
       coalesce(sum(row_count) filter (where kind = 'action'), 0), count(ordinal), coalesce(sum(bytes), 0), created_at, a.sequence
from dedup_archive a left join dedup_archive_file f on f.sequence = a.sequence
where state in ('exported', 'archived') and $1 in ('', month) group by a.sequence order by month, part`

// List returns the exports of a month, or of all months if it is empty.
func (a *Archive) List(ctx context.Context, month Month) ([]Export, error) {
	return collect(ctx, a.Conn, pgx.RowToStructByPos[Export], listSQL, month)
}

// entry is a file in the catalog.
type entry struct {
	file
	position
}

// position orders archived rows: newest month first, then as stored.
type position struct {
	Month             Month
	Sequence, Ordinal int32
	Row               int64
}

const (
	entriesSQL = `
select a.month, f.sequence, f.ordinal, f.kind, f.tenant, f.row_count, f.bytes, f.sha256, f.first_ordinal
from dedup_archive a join dedup_archive_file f on f.sequence = a.sequence where a.state = 'archived' and `
	entriesOrder = ` order by a.month desc, f.sequence, f.ordinal`
)

func scanEntry(r pgx.CollectableRow) (*entry, error) {
	e := &entry{}
	return e, r.Scan(&e.Month, &e.Sequence, &e.Ordinal, &e.Kind, &e.Tenant, &e.Rows, &e.Bytes, &e.SHA256, &e.First)
}
