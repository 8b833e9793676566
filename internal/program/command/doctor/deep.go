package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/core/docalias"
)

const areaDeep = "deep"

const (
	// deepPages is the number of 8 KiB pages per query.
	deepPages = 256
	// deepShown limits the examples kept per kind of fault, to bound memory.
	deepShown = 10
	deepSays  = 5 * time.Second
)

// Deep is the result of scanning every ledger row.
type Deep struct {
	Rows, Overlaps, Strange, Alone int64
	Overlapping                    []Overlap // examples
	Digests                        []Row     // examples of rows with a wrong digest
	Aliases                        []Row     // examples of aliases without a primary row

	// Keys that Redis accepted again in a fast flow. Their rows are closed, so they overlap nothing.
	Fast     int64
	FastRows []Row
}

// Row identifies a ledger row.
type Row struct {
	Scope, Key string
	FirstSeen  time.Time
}

// Overlap is two rows of one key that were live at the same time.
type Overlap struct {
	Row
	Second time.Time // when the later row was first seen
}

// Beginner starts transactions.
type Beginner interface {
	Querier
	BeginTx(ctx context.Context, o pgx.TxOptions) (pgx.Tx, error)
}

// The scan pages by ctid, because no key orders all rows. Each row is checked for a
// later row of the same key that starts before it ends. Two overlaps are legal: an ended
// row with a later import, since each system accepted the message once, and a row that a
// recovery closed before its record reached clean. That record is still uncommitted, lies in
// a gap, or has the event of a duplicate. An alias row is always in the same month as its
// primary row, which may be closed but is never dropped before it.
func deepSQL() string {
	return `
with page as (
	select l.ctid, l.tableoid, l.h, l.scope, l.key, l.first_seen_at, least(l.closed_at, l.expires_at) as ends,
		l.closed_by, l.origin_gate,
		l.alias_of, l.origin_topic, l.origin_partition, l.origin_epoch, l.origin_offset
	from dedup_ledger l
	where l.first_seen_at >= $1 and l.first_seen_at < $2 and l.ctid >= $3::text::tid and l.ctid < $4::text::tid
), digests as (
	select p.scope, p.key, p.first_seen_at from page p
	where p.h <> ` + docalias.DigestSQL("p.scope", "p.key") + `
), twice as (
	select p.scope, p.key, p.first_seen_at, o.first_seen_at as second
	from page p join lateral (
		select o.first_seen_at from dedup_ledger o
		where o.h = p.h and o.scope = p.scope and o.key = p.key
		  and o.first_seen_at >= p.first_seen_at and o.first_seen_at < p.ends
		  and least(o.closed_at, o.expires_at) > o.first_seen_at and (o.closed_by is distinct from 'learned' or ` + strings.ReplaceAll(deliveredSQL, "ROW", "o") + `)
		  and (o.window_end <= o.first_seen_at) is not true -- over before it was filtered
		  and (o.first_seen_at > p.first_seen_at or o.ctid > p.ctid)
		  and not (o.origin_gate = 3 and p.origin_gate <> 3 and p.ends <= clock_timestamp())
		order by o.first_seen_at limit 1
	) o on true
	where p.closed_by is distinct from 'learned' or ` + strings.ReplaceAll(deliveredSQL, "ROW", "p") + `
), alone as (
	select p.scope, p.key, p.first_seen_at from page p
	where p.alias_of is not null and not exists (
		select from dedup_ledger o
		where o.h = ` + docalias.DigestSQL("p.scope", "p.alias_of") + `
		  and o.scope = p.scope and o.key = p.alias_of and o.alias_of is null
		  and o.first_seen_at = p.first_seen_at
		  and o.origin_topic is not distinct from p.origin_topic and o.origin_partition is not distinct from p.origin_partition
		  and o.origin_epoch is not distinct from p.origin_epoch and o.origin_offset is not distinct from p.origin_offset)
)
select 0, (select count(*) from page), '', '', null::timestamptz, null::timestamptz
union all select 1, (select count(*) from digests), '', '', null, null
union all select 2, (select count(*) from twice), '', '', null, null
union all select 5, (select count(*) from alone), '', '', null, null
union all select 7, (select count(*) from page where closed_by = 'fast.doubled'), '', '', null, null
union all (select 8, 0, scope, key, first_seen_at, null from page where closed_by = 'fast.doubled' limit $5)
union all (select 3, 0, scope, key, first_seen_at, null from digests limit $5)
union all (select 4, 0, scope, key, first_seen_at, second from twice limit $5)
union all (select 6, 0, scope, key, first_seen_at, null from alone limit $5)`
}

// deliveredSQL is true if the sender of ROW, which a recovery closed, got NEW: an API caller, or
// a record whose output was committed.
const deliveredSQL = `(ROW.origin_gate = 2 or exists (
		select from dedup_position w
		where w.topic_id = ROW.origin_topic and w.partition = ROW.origin_partition
		  and (ROW.origin_epoch, ROW.origin_offset) < (w.w_epoch, w.w_offset)
		  and not exists (
			select from dedup_gap g
			where g.topic_id = w.topic_id and g.partition = w.partition
			  and (g.from_epoch, g.from_offset) <= (ROW.origin_epoch, ROW.origin_offset)
			  and (ROW.origin_epoch, ROW.origin_offset) < (g.to_epoch, g.to_offset))
		  and not exists (
			select from dedup_sighting s
			where s.scope = ROW.scope and s.key = coalesce(ROW.alias_of, ROW.key)
			  and (s.origin_topic, s.origin_partition, s.origin_epoch, s.origin_offset)
			    = (ROW.origin_topic, ROW.origin_partition, ROW.origin_epoch, ROW.origin_offset))))`

const deepMonthsSQL = `
select i.inhrelid::regclass::text, pg_relation_size(i.inhrelid) / current_setting('block_size')::bigint
from pg_inherits i where i.inhparent = 'public.dedup_ledger'::regclass and not i.inhdetachpending order by 1`

// AskDeep scans all months, oldest first, and reports progress to say.
func AskDeep(ctx context.Context, q Beginner, say func(format string, args ...any)) (*Deep, error) {
	months, err := deepMonths(ctx, q)
	if err != nil {
		return nil, err
	}
	d := &Deep{}
	p := progress{say: say, last: time.Now()}
	for i := range months {
		p.total += months[i].pages
	}
	for i := range months {
		if err := d.month(ctx, q, &months[i], &p); err != nil {
			return nil, fmt.Errorf("reading %s: %w", months[i].table, err)
		}
	}
	return d, nil
}

// deepSettings lift the timeouts and force lookups by digest, whatever the
// planner estimates.
const deepSettings = pgtimeout.LiftForTransaction + "; set local enable_hashjoin = off; set local enable_mergejoin = off; set local jit = off"

type deepMonth struct {
	table    string
	pages    int64
	from, to time.Time
}

func deepMonths(ctx context.Context, q Querier) ([]deepMonth, error) {
	rows, _ := q.Query(ctx, deepMonthsSQL) // ForEachRow returns the error
	var all []deepMonth
	var m deepMonth
	_, err := pgx.ForEachRow(rows, []any{&m.table, &m.pages}, func() error {
		var err error
		if m.from, err = time.Parse("dedup_ledger_2006_01", m.table); err != nil {
			return fmt.Errorf("%s is not a month partition: %w", m.table, err)
		}
		m.to = m.from.AddDate(0, 1, 0)
		all = append(all, m)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the months: %w", err)
	}
	return all, nil
}

// month scans one month in a single snapshot; otherwise an update could move a row to
// a page already read.
func (d *Deep) month(ctx context.Context, q Beginner, m *deepMonth, p *progress) error {
	tx, err := q.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly})
	if err != nil {
		return fmt.Errorf("beginning: %w", err)
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // nothing was written
	if _, err := tx.Exec(ctx, deepSettings); err != nil {
		return fmt.Errorf("preparing: %w", err)
	}
	for page := int64(0); page < m.pages; page += deepPages {
		end := fmt.Sprintf("(%d,0)", page+deepPages)
		if page+deepPages >= m.pages {
			end = "(4294967294,0)" // it may have grown since it was measured
		}
		rows, _ := tx.Query(ctx, deepSQL(), m.from, m.to, fmt.Sprintf("(%d,0)", page), end, deepShown) // take returns the error
		if err := d.take(rows); err != nil {
			return err
		}
		p.moved(m.table, min(deepPages, m.pages-page), d)
	}
	return nil
}

func (d *Deep) take(rows pgx.Rows) error {
	var kind int
	var n int64
	var r Row
	var first, second *time.Time
	_, err := pgx.ForEachRow(rows, []any{&kind, &n, &r.Scope, &r.Key, &first, &second}, func() error {
		if first != nil {
			r.FirstSeen = first.UTC()
		}
		switch kind {
		case 0:
			d.Rows += n
		case 1:
			d.Strange += n
		case 2:
			d.Overlaps += n
		case 3:
			d.Digests = append(d.Digests, r)
		case 4:
			d.Overlapping = append(d.Overlapping, Overlap{r, second.UTC()})
		case 5:
			d.Alone += n
		case 6:
			d.Aliases = append(d.Aliases, r)
		case 7:
			d.Fast += n
		case 8:
			d.FastRows = append(d.FastRows, r)
		}
		return nil
	})
	d.Digests = slices.Clip(d.Digests[:min(len(d.Digests), deepShown)])
	d.Overlapping = slices.Clip(d.Overlapping[:min(len(d.Overlapping), deepShown)])
	d.Aliases = slices.Clip(d.Aliases[:min(len(d.Aliases), deepShown)])
	d.FastRows = slices.Clip(d.FastRows[max(len(d.FastRows)-deepShown, 0):]) // the latest, which an alert is about
	return err
}

type progress struct {
	say         func(format string, args ...any)
	last        time.Time
	done, total int64
}

func (p *progress) moved(table string, pages int64, d *Deep) {
	p.done += pages
	if time.Since(p.last) < deepSays {
		return
	}
	p.last = time.Now()
	p.say("deep: %s, %d%% of all months, %d rows, %d overlapping", table, 100*p.done/max(p.total, 1), d.Rows, d.Overlaps)
}

// repair closes the later row, but only while the earlier one still holds back resends.
func (o Overlap) repair() string {
	const tell = "tell the consumer's owner that the later one is a duplicate"
	if o.Second.Equal(o.FirstSeen) { // the statement could not tell the rows apart
		return "tell the consumer's owner that one of them is a duplicate"
	}
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
	live := func(at time.Time) string {
		return fmt.Sprintf("scope = %s and key = %s and first_seen_at = '%s' and closed_at is null and expires_at > now()",
			quote(o.Scope), quote(o.Key), at.Format(time.RFC3339Nano))
	}
	return tell + ". The finding stays as a record of that. If both rows are still live, run as the schema owner: update dedup_ledger set closed_at = clock_timestamp(), closed_by = 'accepted twice' where " +
		live(o.Second) + " and exists (select from dedup_ledger where " + live(o.FirstSeen) + ");"
}

// Judge reports overlapping rows, wrong digests and aliases without a primary row.
func (d *Deep) Judge() (fs Findings) {
	const repair = "docs/operator/routine-work.md#doctor"
	for _, o := range d.Overlapping {
		fs.add(Fail, areaDeep, o.repair(), "%s %s was accepted twice within its window, at %s and at %s", o.Scope, o.Key, o.FirstSeen.Format(time.RFC3339Nano), o.Second.Format(time.RFC3339Nano))
	}
	if more := d.Overlaps - int64(len(d.Overlapping)); more > 0 {
		fs.add(Fail, areaDeep, repair, "and %d more that were accepted twice", more)
	}
	const tell = "tell the flow's owner that this message was processed twice"
	for _, r := range d.FastRows {
		fs.add(Warn, areaDeep, tell, "%s %s was accepted twice in a fast flow, the second time at %s", r.Scope, r.Key, r.FirstSeen.Format(time.RFC3339Nano))
	}
	if more := d.Fast - int64(len(d.FastRows)); more > 0 {
		fs.add(Warn, areaDeep, "list them all: select scope, key, origin, first_seen_at from dedup_ledger_v where closed_by = 'fast.doubled'",
			"and %d more that were accepted twice in fast flows", more)
	}
	for _, r := range d.Digests {
		fs.add(Fail, areaDeep, repair, "the digest of %s %s, first seen %s, is wrong: its duplicates will not be detected", r.Scope, r.Key, r.FirstSeen.Format(time.RFC3339Nano))
	}
	if more := d.Strange - int64(len(d.Digests)); more > 0 {
		fs.add(Fail, areaDeep, repair, "and %d more rows with a wrong digest", more)
	}
	for _, r := range d.Aliases {
		fs.add(Fail, areaDeep, repair, "%s %s, first seen %s, is the alias of a key that has no row: its record was only partly registered", r.Scope, r.Key, r.FirstSeen.Format(time.RFC3339Nano))
	}
	if more := d.Alone - int64(len(d.Aliases)); more > 0 {
		fs.add(Fail, areaDeep, repair, "and %d more aliases of keys without a row", more)
	}
	return fs.orOK(areaDeep, "%s read: no key was accepted twice within a window, all digests match, every alias has its primary key", counted(int(d.Rows), "row"))
}
