package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/archive/store"
)

// A month can be in PostgreSQL and in the archive at once: after a trial export, a database
// restore or an import. Its next export then holds
//
//	online rows + rows that only its earlier exports have - rows of its archived parts
//
// and replaces those earlier exports. Archived parts are never rewritten.

// sameRow is the SQL for the columns that never change in a row of t. Recovery from Kafka
// knows first_seen_at only to the millisecond.
func sameRow(kind, t string) string {
	const origin = "%[1]s.scope, %[1]s.key, %[1]s.payload_sha256, %[1]s.origin_gate, %[1]s.origin_topic, %[1]s.origin_partition, %[1]s.origin_offset, %[1]s.origin_client, %[1]s.origin_attempt"
	return fmt.Sprintf("row("+map[string]string{
		kindLedger:   origin + ", date_trunc('milliseconds', %[1]s.first_seen_at)",
		kindSighting: origin + ", %[1]s.seen_at",
		kindAction:   "%[1]s.at, %[1]s.kind, %[1]s.actor, %[1]s.scope, %[1]s.key, %[1]s.place",
	}[kind]+")::text", t)
}

// knowsMore is the SQL condition that the exported version e of a row saw more than the online version o.
func knowsMore(kind string) string {
	return map[string]string{
		kindLedger:   "(e.last_seen_at, e.closed_at is not null) > (o.last_seen_at, o.closed_at is not null)",
		kindSighting: "e.action is not null and o.action is null",
		kindAction:   "false",
	}[kind]
}

// What an export takes from PostgreSQL and from the month's earlier exports.
type selection int

const (
	selectAll      selection = iota // both; the export replaces the earlier ones
	selectOnline                    // only rows in PostgreSQL
	selectMissing                   // only rows that PostgreSQL lacks
	selectExported                  // only the earlier exports' rows that no archived part has; the export replaces them
)

// detaches reports whether the export becomes an archived part at once.
func (s selection) detaches() bool { return s == selectOnline || s == selectMissing }

// merger combines a month's online rows with its parts, in temporary tables.
type merger struct {
	*inventory
	month              Month
	selection          selection
	exported, archived chain   // with their files
	missing            []*file // of the exported parts
	rows               int64   // that only the exported parts have
}

// merge returns the sources for an export of the rows that online selects. Call close after it.
func (v *inventory) merge(ctx context.Context, month Month, online []source, s selection) (g *merger, merged []source, err error) {
	g = &merger{inventory: v, month: month, selection: s}
	for _, m := range v.chain.current(month) {
		if v.lost(m.Sequence) || m.state == stateExported && s == selectOnline {
			continue
		}
		if m, err = v.contents(ctx, m); err != nil {
			return g, nil, err
		}
		if m.state == stateExported {
			g.exported = append(g.exported, m)
		} else {
			g.archived = append(g.archived, m)
		}
	}
	if len(g.exported)+len(g.archived) == 0 {
		return g, online, nil
	}
	for _, s := range online {
		if s.rows, err = g.mergeKind(ctx, s); errors.Is(err, store.ErrFrozen) {
			return g, nil, fmt.Errorf("%w; its rows must be compared, so thaw it with `dedup archive restore --thaw-only --month %s`", err, month)
		} else if err != nil {
			return g, nil, fmt.Errorf("comparing with the earlier exports: %w", err)
		}
		merged = append(merged, s)
	}
	return g, merged, nil
}

func (g *merger) close(ctx context.Context) {
	if len(g.exported)+len(g.archived) == 0 {
		return
	}
	for _, kind := range monthKinds() {
		exported, archived := tempTables(kind)
		_ = g.exec(ctx, "drop table if exists "+exported+", "+archived) // otherwise they end with the session
	}
}

func tempTables(kind string) (exported, archived string) {
	return "pg_temp.dedup_exported_" + kind, "pg_temp.dedup_archived_" + kind
}

// mergeKind returns a subquery with the columns of s, and ctid, or "" if s needs no change.
func (g *merger) mergeKind(ctx context.Context, s source) (string, error) {
	columns, err := g.columnsOf(ctx, s.table)
	if err != nil {
		return "", err
	}
	exported, archived := tempTables(s.kind)
	if err := g.loadParts(ctx, exported, s, g.exported, func(*file) bool { return true }); err != nil {
		return "", err
	}
	tenants, err := g.tenantsToCompare(ctx, s, exported)
	if err == nil {
		err = g.loadParts(ctx, archived, s, g.archived, func(f *file) bool { return tenants[f.Tenant] })
	}
	if err != nil {
		return "", err
	}
	in := func(table, t, other string) string {
		return fmt.Sprintf("exists (select from %s %s where %s = %s", table, t, sameRow(s.kind, t), sameRow(s.kind, other))
	}
	wins := knowsMore(s.kind)
	if g.selection == selectMissing {
		wins = "false"
	}
	rules := []string{in(exported, "n", "e") + " and n.dedup_manifest > e.dedup_manifest)", in(archived, "a", "e") + ")"}
	if g.selection != selectExported {
		rules = append(rules, in(s.stored(columns...), "o", "e")+" and not ("+wins+"))")
	}
	for _, superseded := range rules {
		if err := g.exec(ctx, "delete from "+exported+" e where "+superseded); err != nil {
			return "", err
		}
	}
	rows, err := g.count(ctx, source{table: exported, where: s.where})
	g.rows += rows
	list := "select " + columnList(columns) + ", ctid as ctid from "
	if g.selection == selectMissing || g.selection == selectExported {
		return "(" + list + exported + ") merged", err
	}
	if err == nil && rows == 0 && len(tenants) == 0 {
		return "", nil
	}
	return "(" + list + s.stored(columns...) + " o where not " + in(exported, "e", "o") + ") and not " + in(archived, "a", "o") + ") union all " + list + exported + ") merged", err
}

// tenantsToCompare spares the archived files that cannot hold any of the rows, and may be frozen.
// Audit events stay online, so every part may repeat them.
func (g *merger) tenantsToCompare(ctx context.Context, s source, exported string) (map[string]bool, error) {
	tenants := map[string]bool{}
	if len(g.archived) == 0 || s.kind == kindAction {
		return tenants, nil
	}
	names, err := collect(ctx, g.Conn, pgx.RowTo[string], "select split_part(scope, ':', 1)"+s.from()+" union select split_part(scope, ':', 1) from "+exported)
	present := map[string]bool{}
	for _, name := range names {
		present[folderOf(name)] = true
	}
	for _, m := range g.archived {
		for _, f := range m.Files {
			if present[f.Tenant] {
				tenants[f.Tenant] = true
			}
		}
	}
	return tenants, err
}

// loadParts fills a temporary table with the wanted files of the parts.
func (g *merger) loadParts(ctx context.Context, table string, s source, parts chain, wanted func(*file) bool) error {
	if err := g.exec(ctx, fmt.Sprintf("drop table if exists %[1]s; create table %[1]s (like %s including defaults, dedup_manifest int)", table, s.table)); err != nil {
		return err
	}
	have, err := g.columnsOf(ctx, s.table)
	if err != nil {
		return err
	}
	for _, m := range parts {
		files := slices.DeleteFunc(slices.Clone(m.Files), func(f *file) bool { return f.Kind != s.kind || !wanted(f) })
		if len(files) == 0 {
			continue
		}
		if i := slices.IndexFunc(m.Columns[s.kind], func(c column) bool { return !slices.Contains(have, c) }); i >= 0 && m.state == stateExported {
			return fmt.Errorf("%s has the column %q, which PostgreSQL lacks: add it again", manifestName(m.Sequence), m.Columns[s.kind][i].Name)
		}
		if err := g.exec(ctx, fmt.Sprintf("alter table %s alter dedup_manifest set default %d", table, m.Sequence)); err != nil {
			return err
		}
		if _, err := g.load(ctx, table, s.kind, m, files, func(f *file, err error) error { return g.unreadable(m, f, err) }); err != nil {
			return err
		}
	}
	return g.exec(ctx, "analyze "+table)
}

// unreadable tolerates a missing file. The export must write it again, unless its part is
// archived: preflight has then accepted it as expired.
func (g *merger) unreadable(m *manifest, f *file, err error) error {
	switch {
	case errors.Is(err, errChanged) && g.selection == selectAll: // only this export can rewrite the file
		return fmt.Errorf("%w; %s", err, adviceOnDamage)
	case errors.Is(err, errChanged):
		return fmt.Errorf("%w; %s", err, adviceOnLoss)
	case !errors.Is(err, store.ErrMissing):
		return err
	case m.state == stateExported:
		g.missing = append(g.missing, f)
	}
	return nil
}

// checkMissing refuses to replace an export whose rows could not all be compared.
func (g *merger) checkMissing(m *manifest) error {
	written := map[string]bool{}
	for _, f := range m.Files {
		written[f.SHA256] = true
	}
	for _, f := range g.missing {
		if !written[f.SHA256] {
			return fmt.Errorf("%s is missing and may hold rows that PostgreSQL lacks; %s", f.name(g.month), adviceOnLoss)
		}
	}
	return nil
}
