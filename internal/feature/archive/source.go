package archive

import (
	"cmp"
	"context"
	"fmt"
)

// source selects rows to export.
type source struct {
	kind, table, where string
	packs              string // a table whose packed events count as rows of table, or empty
	rows               string // a subquery that stands in for both, or empty
}

// notErased leaves out the audit events that a tenant's erasure came after. They stay in
// PostgreSQL, but name its keys.
const notErased = `not exists (select from (
    select tenant, erased_at from dedup_tenant where not kept_archive union all
    select place, at from dedup_action where kind = 'tenant.erase' and detail @> '{"state": "done", "keptArchive": false}'
) erased where erased.tenant = split_part(scope, ':', 1) and erased.erased_at >= at)`

func monthSources(m Month) []source {
	return []source{
		{kind: kindLedger, table: m.table(kindLedger), where: "true"},
		{kind: kindSighting, table: m.table(kindSighting), packs: m.table(tablePack), where: "true"},
		{kind: kindAction, table: "dedup_action", where: m.contains("at") + " and " + notErased},
	}
}

// storedSQL gives a packed event the system columns of its pack. A source's condition on events names
// only what a pack has too, and the one on flow selects the packs' partial indexes.
// %[1]s: the columns; %[2]s, %[3]s: the two tables; %[4]s: that condition.
const storedSQL = `(
select tableoid, ctid, xmin, %[1]s from %[2]s
union all
select relation, place, version, %[1]s
from (select tableoid as relation, ctid as place, xmin as version, p as pack from %[3]s p where %[4]s and flow like '%%') p,
     dedup_pack_events(p.pack, null))`

// stored returns what PostgreSQL has of the source, with at least the given columns and those of its condition.
func (s source) stored(columns ...column) string {
	if s.packs == "" {
		return s.table
	}
	return fmt.Sprintf(storedSQL, cmp.Or(columnList(columns), "scope, seen_at"), s.table, s.packs, s.where)
}

func (s source) from(columns ...column) string {
	return " from " + cmp.Or(s.rows, s.stored(columns...)+" stored") + " where " + s.where
}

// scopeAndKey sorts like "scope, key", but more than twice as fast: PostgreSQL caches only
// the first sort key, and unpacks both rows whenever a comparison needs another.
const scopeAndKey = `scope || coalesce(e'\x01' || key, e'\x02')`

// order is total, so that unchanged rows give the same files.
func (s source) order() string {
	return " order by " + map[string]string{
		kindLedger:   scopeAndKey + ", first_seen_at, ctid",
		kindSighting: scopeAndKey + ", seen_at, origin_topic, origin_partition, origin_epoch, origin_offset, ctid",
		kindAction:   "scope, key, id",
		kindHour:     "scope, hour, status",
	}[s.kind]
}

func (a *Archive) count(ctx context.Context, s source) (n int64, err error) {
	err = a.Conn.QueryRow(ctx, "select count(*)"+s.from()).Scan(&n)
	return n, err
}
