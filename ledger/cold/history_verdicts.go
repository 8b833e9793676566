package cold

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// Each lookup below gets the records that the earlier ones left open.
const (
	verdictInput = `
with q as not materialized (select $1::text::uuid topic, $2::timestamptz since),
x as (select generate_subscripts($3::integer[], 1) i, unnest($3::integer[]) part, unnest($4::integer[]) epoch, unnest($5::bigint[]) o,
             unnest($6::bigint[]) h, unnest($7::text[]) scope, unnest($8::text[]) key, unnest($9::bytea[]) payload) `
	sameOrigin = ` d.origin_topic = q.topic and d.origin_partition = x.part and d.origin_epoch = x.epoch and d.origin_offset = x.o `
	noRow      = `, '', '', now(), now(), '', '' `

	withoutOutputSQL = `
select x.i, case when g.id is null then 'uncommitted' else 'gap' end` + noRow + `
from q cross join x
left join dedup_position p on p.topic_id = q.topic and p.partition = x.part
left join dedup_gap g on g.topic_id = q.topic and g.partition = x.part
    and (g.from_epoch, g.from_offset) <= (x.epoch, x.o) and (x.epoch, x.o) < (g.to_epoch, g.to_offset)
where g.id is not null or ((x.epoch, x.o) < (p.w_epoch, p.w_offset)) is not true`

	// The index dedup_ledger_origin finds a record's row whatever the key rules were.
	blocksSQL = `, candidates as materialized (
    select y.part, d.* from q, (select distinct part, o / 256 as block from x) y, lateral (
        select d.origin_epoch, d.origin_offset, d.scope, d.flow, d.key, d.first_seen_at, d.expires_at from dedup_ledger d
        where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256 = uuid_hash_extended(q.topic, y.part) / 2 + y.block
          and d.origin_topic = q.topic and d.origin_partition = y.part and d.alias_of is null `
	ownInBlocks = ` offset 0) d)
select x.i, 'NEW', split_part(d.scope, ':', 1) || ':' || d.flow, d.key, d.first_seen_at, d.expires_at, '', ''
from x join candidates d on d.origin_offset = x.o and d.part = x.part and d.origin_epoch = x.epoch`

	usualRow  = `d.first_seen_at >= q.since and (d.closed_by is null or d.closed_by = 'reopened')`
	ownRowSQL = blocksSQL + `and ` + usualRow + ownInBlocks

	ownEvent = `dedup_events_at(q.topic, x.part, x.o) own, lateral (select (own.event).*) d `

	// Without its row, a correction has no window and no verdict.
	correctionSQL = `
select x.i, case when r.expires_at is not null then 'correction' else '' end,
       split_part(d.scope, ':', 1) || ':' || d.flow, d.key, d.row_first_seen_at, coalesce(r.expires_at, now()), d.scope, coalesce(d.row_key, d.key)
from q, x, ` + ownEvent + `left join lateral (
    select r.expires_at from dedup_ledger r
    where r.ctid = any(coalesce(nullif(dedup_places(d.scope, coalesce(d.row_key, d.key), d.row_first_seen_at, d.record_time), '{}'),
                                dedup_places(d.scope, coalesce(d.row_key, d.key), d.row_first_seen_at, null)))
      and r.first_seen_at = d.row_first_seen_at limit 1) r on true
where own.place is not null and d.reason = 'correction' and` + sameOrigin

	eventSQL = `
select x.i, d.status` + noRow + `from q, x, ` + ownEvent + `where` + sameOrigin

	// After the events, a row counts even if it was closed or is older than expected.
	anyOwnRowSQL = blocksSQL + `and not (` + usualRow + `) and coalesce(d.closed_by, '') not in ('output.rejected', 'orphan')` + ownInBlocks

	// A duplicate may have no event. It needs a row that is not that of a later record.
	earlier     = ` (d.origin_topic = q.topic and d.origin_partition = x.part and d.origin_offset >= x.o) is not true `
	otherRowSQL = `
select x.i, e.status` + noRow + `from q, x, lateral (
    select case when d.payload_sha256 = x.payload or d.hash_mode <> 'raw' then 'SEEN' else 'DRIFT' end status
    from dedup_ledger d where d.h = x.h and d.scope = x.scope and d.key = x.key and d.retry_count > 0 and` + earlier + `
    union all -- the key came from other rules, and another copy's event names the row
    select 'SEEN' from dedup_payload_events(x.payload, '-infinity') s, lateral (
        select from dedup_ledger d
        where d.h = dedup_digest(s.scope, coalesce(s.row_key, s.key)) and d.first_seen_at = s.row_first_seen_at
          and d.scope = s.scope and d.payload_sha256 = x.payload and` + earlier + `offset 0) d
    where s.status = 'SEEN' and split_part(s.scope, ':', 1) = split_part(x.scope, ':', 1) limit 1) e`

	// If no copy has an event. This comes last, because a month's bloom index is slow.
	otherRowByPayloadSQL = `, candidates as materialized (
    select d.* from (select distinct payload from x) y, lateral (
        select d.* from dedup_ledger d
        where d.payload_sha256 = y.payload and substr(d.payload_sha256, 1, 7) = substr(y.payload, 1, 7) and d.retry_count > 0 offset 0) d)
select distinct x.i, 'SEEN'` + noRow + `from q, x, candidates d
where d.payload_sha256 = x.payload and split_part(d.scope, ':', 1) = split_part(x.scope, ':', 1) and` + earlier

	// Likewise for a changed payload whose key came from other rules.
	otherDriftSQL = `
select x.i, 'DRIFT'` + noRow + `from q, x, lateral (
    select from dedup_sighting d
    where d.payload_sha256 = x.payload and substr(d.payload_sha256, 1, 7) = substr(x.payload, 1, 7) and d.status = 'DRIFT'
      and split_part(d.scope, ':', 1) = split_part(x.scope, ':', 1) and` + earlier + `limit 1) e`
)

// Verdicts returns what the filter decided about records of one raw topic. since is when
// they were probably registered at the earliest; a wrong guess only costs time.
func (s ActionStore) Verdicts(ctx context.Context, regs []ledger.Registration, since time.Time) ([]state.Verdict, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.config.StatementTimeout)
	defer cancel()
	v := &verdictLookup{regs: regs, since: since, found: make([]state.Verdict, len(regs)), closed: make([]bool, len(regs))}
	// One snapshot: positions from before a restore must not vouch for rows from after it.
	err := pgx.BeginTxFunc(ctx, s.pool, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `set local enable_seqscan = off; set local enable_bitmapscan = off; set local jit = off; set local plan_cache_mode = force_custom_plan`); err != nil {
			return err
		}
		if err := v.lookUpEach(ctx, tx, withoutOutputSQL, ownRowSQL, correctionSQL, eventSQL, anyOwnRowSQL); err != nil {
			return err
		}
		v.passTombstones()
		if err := v.lookUpEach(ctx, tx, otherRowSQL, otherDriftSQL); err != nil || !slices.Contains(v.closed, false) {
			return err
		}
		if _, err := tx.Exec(ctx, query.AllowBloomSQL); err != nil {
			return err
		}
		return v.lookUp(ctx, tx, otherRowByPayloadSQL)
	})
	if err != nil {
		return nil, s.failed(ctx, "looking up verdicts", err)
	}
	if err := s.nameRepeated(ctx, &v.repeats); err != nil {
		return nil, err
	}
	ids, err := s.firstIDs(ctx, &v.corrected)
	for i, id := range ids {
		v.found[v.corrections[i]].VersionOf = id
	}
	return v.found, err
}

// verdictLookup collects the stored verdicts of records. found and closed are parallel to regs.
// A record is closed once its lookup has ended, and open until then.
type verdictLookup struct {
	regs   []ledger.Registration
	since  time.Time
	found  []state.Verdict
	closed []bool

	corrections []int    // indexes of found
	corrected   rowNames // their rows
	repeats     repeatLookup
}

// passTombstones decides the committed tombstones that left no row or event: they went to
// clean, unless the flow holds them.
func (v *verdictLookup) passTombstones() {
	for i := range v.regs {
		if r := &v.regs[i]; !v.closed[i] && r.IsTombstone() {
			v.found[i], v.closed[i] = state.Verdict{Verdict: ledger.New, TenantFlow: r.TenantFlow}, true
		} else if !v.closed[i] && r.IsHeldTombstone() {
			v.found[i], v.closed[i] = state.Verdict{Verdict: ledger.Seen}, true
		}
	}
}

// params returns the indexes of the open records and the parameters of verdictInput.
func (v *verdictLookup) params(keys bool) (open []int, args []any) {
	var (
		partitions, epochs []int32
		offsets, digests   []int64
		scopes, texts      []string
		payloads           [][]byte
		topic              ledger.TopicID
	)
	for i := range v.regs {
		if v.closed[i] {
			continue
		}
		r := &v.regs[i]
		key := ledger.Key{Scope: r.TenantFlow}
		if len(r.Keys) > 0 {
			key = r.Keys[0]
		}
		open, topic = append(open, i), r.Origin.Topic
		partitions, epochs, offsets = append(partitions, r.Origin.Partition), append(epochs, r.Origin.Epoch), append(offsets, r.Origin.Offset)
		if keys {
			digests = append(digests, key.Digest())
			scopes, texts, payloads = append(scopes, key.Scope), append(texts, key.Key), append(payloads, r.PayloadSHA256[:])
		}
	}
	return open, []any{topic.String(), v.since, partitions, epochs, offsets, digests, scopes, texts, payloads}
}

func (v *verdictLookup) lookUpEach(ctx context.Context, tx pgx.Tx, statements ...string) error {
	for _, sql := range statements {
		if err := v.lookUp(ctx, tx, sql); err != nil {
			return err
		}
	}
	return nil
}

func (v *verdictLookup) lookUp(ctx context.Context, tx pgx.Tx, sql string) error {
	open, args := v.params(sql != withoutOutputSQL && sql != ownRowSQL) // these two see every record and need no key
	if len(open) == 0 {
		return nil
	}
	rows, _ := tx.Query(ctx, verdictInput+sql, args...) // ForEachRow returns the error
	verdicts := map[string]ledger.Verdict{"NEW": ledger.New, "SEEN": ledger.Seen, "DRIFT": ledger.Drift, "INVALID": ledger.Invalid, "correction": ledger.Drift}
	var line int
	var status, scope, rowKey string
	var f state.Verdict
	_, err := pgx.ForEachRow(rows, []any{&line, &status, &f.TenantFlow, &f.Key, &f.FirstSeenAt, &f.ExpiresAt, &scope, &rowKey}, func() error {
		f.Verdict, f.Uncommitted, f.Correction = verdicts[status], status == "uncommitted", status == "correction"
		v.found[open[line-1]], v.closed[open[line-1]] = f, true
		if f.Correction {
			v.corrections = append(v.corrections, open[line-1])
			v.corrected.add(scope, rowKey, new(f.FirstSeenAt))
			row := &ledger.Entry{Scope: scope, Key: rowKey, FirstSeenAt: f.FirstSeenAt}
			v.repeats.addCorrection(&v.regs[open[line-1]], row, &v.found[open[line-1]].RepeatedID)
		}
		return nil
	})
	return err
}
