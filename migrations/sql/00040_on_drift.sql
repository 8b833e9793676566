-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Says whether a DRIFT with this reason code is meant for review. The other codes come from
-- dedup_on_drift_1. It has no SET clause, so the planner inlines it.
create or replace function dedup_reviewed_1(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(p_reason not in ('correction', 'drift.repeated', 'drift.dropped'), true)
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Returns a row's DRIFT events whose payload equals the given one, by raw or canonical hash.
-- Records in a gap never get an output, so their events are left out. The planner inlines it.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--
-- The joined text is what the two indexes hold. No other index can serve it, so a plan made
-- for empty tables stays fast when a key has thousands of events.
create or replace function dedup_equal_drifts_1(p_scope text, p_key text, p_first timestamptz, p_payload bytea, p_mode text, p_canonical bytea)
returns table (
    place tid, seen_at timestamptz, key text, reason text, state text, payload bytea,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint
)
language sql stable
as $$
    select e.ctid, e.seen_at, e.key::text, e.reason::text, e.state::text, e.payload_sha256,
           e.origin_gate, e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset
    from (select s.ctid, s.* from public.dedup_sighting s
          where s.scope || ' ' || coalesce(s.row_key, s.key) = p_scope || ' ' || p_key and s.status like 'DRIFT' and s.payload_sha256 = p_payload
          union all
          select s.ctid, s.* from public.dedup_sighting s
          where s.scope || ' ' || coalesce(s.row_key, s.key) = p_scope || ' ' || p_key and s.canonical_sha256 = p_canonical
            and s.hash_mode = p_mode and s.payload_sha256 <> p_payload and p_canonical is not null
          offset 0) e
    where e.row_first_seen_at = p_first and e.status = 'DRIFT'
      and not exists (select from public.dedup_gap g
                      where g.topic_id = e.origin_topic and g.partition = e.origin_partition
                        and (g.from_epoch, g.from_offset) <= (e.origin_epoch, e.origin_offset)
                        and (e.origin_epoch, e.origin_offset) < (g.to_epoch, g.to_offset) offset 0)
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Trigger for DRIFT events that are about to open a review item. It opens none if the reason
-- says so, or if the row has an item for the same payload, whatever became of that. As a
-- trigger it also covers recovery and the functions of earlier releases. All writers hold
-- the scope lock.
--
-- An item that cannot be released does not stand in for a Kafka record: one from the API,
-- or one whose record lies in a gap.
create or replace function dedup_review_once() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
as $$
declare
    v_key constant text := coalesce(new.row_key, new.key);
begin
    if not dedup_reviewed_1(new.reason) then
        new.state := null;
    elsif exists (
        select from (select s.* from dedup_sighting s where s.scope = new.scope and s.key = v_key and s.row_key is null
                     union all
                     select s.* from dedup_sighting s where s.scope = new.scope and s.row_key = v_key
                     offset 0) e
        where e.row_first_seen_at = new.row_first_seen_at and e.payload_sha256 = new.payload_sha256 and e.status = 'DRIFT' and e.state is not null
          and (e.origin_gate = 1 or new.origin_gate <> 1)
          and not exists (select from dedup_gap g
                          where g.topic_id = e.origin_topic and g.partition = e.origin_partition
                            and (g.from_epoch, g.from_offset) <= (e.origin_epoch, e.origin_offset)
                            and (e.origin_epoch, e.origin_offset) < (g.to_epoch, g.to_offset)))
    then
        new.state := null;
    end if;
    return new;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Returns the payload hashes of a row's DRIFT events that were meant for review. A DRIFT with
-- another hash is stored even if the row has used up its p_keep events, so that it reaches
-- the review list.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   room                     how many more hashes may await review. The limit keeps a key
--                            that all messages share by mistake from slowing lookups. Only
--                            open events count, so a key without room is always in review.
create or replace function dedup_drifts_1(p_scope text, p_key text, p_first timestamptz, out hashes bytea[], out room integer)
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
as $$
begin
    select coalesce(array_agg(p.hash), '{}'), 1000 - count(*) filter (where p.waiting) into hashes, room
    from (select e.hash, bool_or(e.state = 'open') as waiting
          from (select s.payload_sha256 as hash, s.state, s.reason from dedup_sighting s
                where s.scope = p_scope and s.key = p_key and s.row_key is null and s.row_first_seen_at = p_first and s.status = 'DRIFT'
                union all
                select s.payload_sha256, s.state, s.reason from dedup_sighting s
                where s.scope = p_scope and s.row_key = p_key and s.row_first_seen_at = p_first and s.status = 'DRIFT') e
          where dedup_reviewed_1(e.reason) group by e.hash) p;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Gives each match its verdict, as ledger.JudgeResult does. It reads no table.
-- A Kafka tombstone gets none, so it is counted as NEW.
create or replace function dedup_judge_1(
    p_gate smallint, p_at timestamptz, p_lines dedup_line_1[], p_redelivered boolean[], p_stored dedup_row_1[], p_matches dedup_match_1[]
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    m          dedup_match_1;
    l          dedup_line_1;
    r          dedup_row_1;
    v_head     dedup_line_1;
    v_status   text;
    v_reason   text;
    v_verdicts dedup_verdict_1[] := '{}';
begin
    foreach m in array p_matches loop
        l := p_lines[m.line];
        continue when m.head is null and l.reason = 'tombstone';
        r := p_stored[m.hit];
        if m.hit = 0 and m.head is not null then -- the row that the head is about to insert
            v_head := p_lines[m.head];
            r := row(m.head, null, p_at, null, 0, 0, p_gate, v_head.topic, v_head.partition, v_head.epoch, v_head."offset",
                     v_head.client, v_head.attempt, v_head.payload, v_head.canonical, v_head.mode, v_head.key, null)::dedup_row_1;
        end if;
        v_status := case
            when m.head is null then 'INVALID'
            when (r."offset", r.epoch, r.partition, r.topic, r.gate, r.client, r.attempt)
                 is not distinct from (l."offset", l.epoch, l.partition, l.topic, p_gate, l.client, l.attempt) then 'NEW'
            when l.payload = r.payload then 'SEEN'
            when l.mode <> r.mode or l.mode = 'raw' or l.canonical is distinct from r.canonical then 'DRIFT'
            else 'SEEN' end;
        v_reason := case
            when v_status = 'INVALID' then l.reason
            when v_status = 'NEW' then null
            when v_status = 'DRIFT' and l.mode <> r.mode then 'hash.not_comparable'
            when v_status = 'DRIFT' and l.mode <> 'raw' then 'hash.' || l.mode
            when m.matched is not null then 'alias' end;
        v_verdicts := v_verdicts || row(
            m.line, m.head, m.hit, p_redelivered[m.line] is not true and v_status in ('SEEN', 'DRIFT'), m.matched,
            p_redelivered[m.line] is not true, v_status, v_reason, r.first_seen_at, nullif(r.key, l.key))::dedup_verdict_1;
    end loop;
    return v_verdicts;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Applies on_drift: returns the verdicts with the reason codes that say what becomes of each
-- DRIFT. A line's reason is the code that its flow gives a new payload, or null for review.
--
--   correction      goes to clean. Its event is the only record of that, so it is always stored.
--   drift.repeated  an equal payload is a correction, has a review item or was released
--   drift.dropped   opens no review item
--
-- A redelivered record keeps its correction or item, whatever the setting is now:
--
--     R is a correction and its batch is aborted; a copy on another partition is held
--     on_drift changes; R is redelivered, and only R can still bring the payload to clean
create or replace function dedup_on_drift_1(p_gate smallint, p_lines dedup_line_1[], p_verdicts dedup_verdict_1[]) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    v        record;
    l        dedup_line_1;
    e        record;
    v_reason text;
    -- The row and a hash: of this line, and of the chunk's earlier corrections and items.
    v_raw    bytea;
    v_hashes bytea[];
    v_passed bytea[] := '{}';
    v_items  bytea[] := '{}';
begin
    for v in select x.* from unnest(p_verdicts) with ordinality x where x.status = 'DRIFT' loop
        l := p_lines[v.line];
        v_raw := int4send(v.head) || l.payload;
        v_hashes := array[v_raw, int4send(v.head) || l.canonical || convert_to(l.mode, 'UTF8')];
        select bool_or(x.own and x.reason = 'correction') as own_correction, bool_or(x.own and x.item) as own_item,
               bool_or(x.reason = 'correction') as passed, bool_or(x.item) as item, bool_or(x.item and x.payload = l.payload) as identical_item,
               array_agg(encode(x.payload, 'hex')) as payloads, array_agg(x.key) as keys
        into e
        from (select d.*, (d."offset", d.epoch, d.partition, d.topic) = (l."offset", l.epoch, l.partition, l.topic) as own,
                     d.state is not null and (d.gate = 1 or p_gate <> 1) as item -- as in dedup_review_once
              from dedup_equal_drifts_1(l.scope, coalesce(v.row_key, l.key), v.row_first, l.payload, l.mode, l.canonical) d) x;

        v_reason := case
            when e.own_correction then 'correction'
            when e.own_item then v.reason
            when e.passed or v_hashes && v_passed then 'drift.repeated'
            when l.reason is null and (e.identical_item or v_raw = any(v_items)) then v.reason -- dedup_review_once opens no item
            when e.item or v_hashes && v_items then 'drift.repeated'
            -- An API request has no record to send, and hashes of two modes do not show a change.
            when l.reason = 'correction' and (p_gate <> 1 or v.reason = 'hash.not_comparable') then v.reason
            else coalesce(l.reason, v.reason) end;
        if v_reason = 'correction' and e.own_correction is not true then
            -- A copy without an item can be released too, by its address.
            perform from unnest(e.payloads || encode(l.payload, 'hex')) p,
                         lateral (select r.state, r.doc from dedup_resend r where r.doc->>'sha256' = p offset 0) r
            where r.state <> 'failed' and r.doc->>'kind' = 'release' and r.doc->>'scope' = l.scope
              and (r.doc->>'firstSeenAt')::timestamptz = v.row_first and r.doc->>'key' = any(e.keys || l.key);
            v_reason := case when found then 'drift.repeated' else v_reason end;
        end if;

        if v_reason = 'correction' then
            v_passed := v_passed || v_hashes;
        elsif dedup_reviewed_1(v_reason) then
            v_items := v_items || v_hashes;
        end if;
        p_verdicts[v.ordinality].reason := v_reason;
    end loop;
    return p_verdicts;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Brings the events of redelivered DRIFT records up to date with dedup_on_drift_1. For
-- example, a copy becomes the correction if clean has rejected the first. A copy beyond
-- p_keep had no event, and gets one if it is a correction now.
create or replace function dedup_update_drifts_1(p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[])
returns void
language plpgsql volatile
as $$
declare
    v dedup_verdict_1;
    l dedup_line_1;
    e record;
begin
    foreach v in array p_verdicts loop
        continue when v.fresh or v.status <> 'DRIFT';
        l := p_lines[v.line];
        select s.ctid as place, s.seen_at, s.status, s.reason into e from dedup_sighting s
        where s.scope = l.scope and s.key = l.key
          and (s.origin_offset, s.origin_epoch, s.origin_partition, s.origin_topic) = (l."offset", l.epoch, l.partition, l.topic)
        limit 1;
        if found and v.reason is distinct from e.reason and not dedup_reviewed_1(e.reason) then
            -- Setting row_first_seen_at lets dedup_review_once decide about the item.
            update dedup_sighting s set reason = v.reason, state = 'open', row_first_seen_at = v.row_first, canonical_sha256 = l.canonical, hash_mode = l.mode
            where s.ctid = e.place and s.seen_at = e.seen_at;
        elsif found and (e.status = 'DRIFT' or v.reason = 'correction') then
            update dedup_sighting s set status = v.status, reason = v.reason, canonical_sha256 = l.canonical, hash_mode = l.mode
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (s.reason, s.canonical_sha256, s.hash_mode) is distinct from (v.reason, l.canonical, l.mode);
        elsif not found and v.reason = 'correction' then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, reason,
                                        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                        scope, key, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode)
            values (p_at, v.row_first, v.row_key, v.matched, v.status, v.reason, 1, l.topic, l.partition, l.epoch, l."offset",
                    l.scope, l.key, l.payload, l.source, split_part(l.account, ':', 2), nullif(p_times[v.line], '-infinity'), l.canonical, l.mode);
        end if;
    end loop;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Handles redelivered records that were NEW and are now duplicates, because their row was
-- closed. Each gets an event and moves to another hourly count. Returns the verdicts with
-- adds set for them.
create or replace function dedup_demote_2(
    p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[]
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    x record;
begin
    for x in
        select v.*, l.topic, l.partition, l.epoch, l."offset", l.scope, l.key, l.payload, l.source, l.account, l.bytes, own.first_seen_at
        from unnest(p_verdicts) with ordinality v,
             lateral (select (p_lines[v.line]).*) l,
             lateral (select min(d.first_seen_at) as first_seen_at from dedup_ledger d
                      where d.h = l.h and d.key = l.key and d.scope = l.scope
                        and (d.origin_offset, d.origin_epoch, d.origin_partition, d.origin_topic) = (l."offset", l.epoch, l.partition, l.topic)) own
        where not v.fresh and not v.adds and v.status in ('SEEN', 'DRIFT') and own.first_seen_at is not null
    loop
        continue when exists (
            select from dedup_sighting s where s.scope = x.scope and s.key = x.key
              and (s.origin_offset, s.origin_epoch, s.origin_partition, s.origin_topic) = (x."offset", x.epoch, x.partition, x.topic));
        p_verdicts[x.ordinality].adds := true;
        insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, state, reason,
                                    origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                    scope, key, payload_sha256, source_service, flow, record_time)
        values (p_at, x.row_first, x.row_key, x.matched, x.status, case when x.status = 'DRIFT' then 'open' end, x.reason,
                1, x.topic, x.partition, x.epoch, x."offset", x.scope, x.key, x.payload, x.source, split_part(x.account, ':', 2),
                nullif(p_times[x.line], '-infinity'));
        perform dedup_account_1(x.account, date_trunc('hour', x.first_seen_at, 'UTC'), 'NEW', -1, -x.bytes);
        perform dedup_account_1(x.account, date_trunc('hour', p_at, 'UTC'), x.status, 1, x.bytes);
    end loop;
    return p_verdicts;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Inserts a row for each key of the records that matched nothing. Their duplicates in the
-- same chunk are already in the counters.
create or replace function dedup_insert_rows_2(
    p_gate smallint, p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    v       dedup_verdict_1;
    v_new   boolean[] := array_fill(true, array[cardinality(p_lines)]);
    v_retry bigint[] := array_fill(0::bigint, array[cardinality(p_lines)]);
    v_drift bigint[] := v_retry;
begin
    foreach v in array p_verdicts loop
        v_new[v.line] := false;
        if v.hit = 0 and v.adds then
            v_retry[v.head] := v_retry[v.head] + 1;
            v_drift[v.head] := v_drift[v.head] + (v.status = 'DRIFT')::integer;
        end if;
    end loop;
    insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, retry_count, drift_count,
                              origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
                              scope, key, alias_of, payload_sha256, canonical_sha256, hash_mode, source_service, flow, record_time)
    select l.h, p_at, p_at, p_at + make_interval(secs => l.seconds), v_retry[l.nth], v_drift[l.nth],
           p_gate, l.topic, l.partition, l.epoch, l."offset", l.client, l.attempt,
           l.scope, l.key, l.alias_of, l.payload, l.canonical, l.mode, l.source, split_part(l.account, ':', 2), nullif(p_times[l.line], '-infinity')
    from unnest(p_lines) l where v_new[l.line] and l.head is not null;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Adds duplicates to the counters of stored rows, and inserts the events of duplicates and
-- INVALID records. A row keeps p_keep events, and after that one per DRIFT payload that
-- needs review or is a correction.
create or replace function dedup_store_duplicates_2(
    p_gate smallint, p_keep integer, p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[],
    p_stored dedup_row_1[], p_verdicts dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    v_from   timestamptz;
    v_to     timestamptz;
    v_drifts boolean;
    v_full   record;
    v_review integer[];
begin
    select min(v.row_first), max(v.row_first), bool_or(v.status = 'DRIFT' and dedup_reviewed_1(v.reason))
    into v_from, v_to, v_drifts from unnest(p_verdicts) v where v.adds;

    -- By ctid: nobody updates these rows without the scope lock. The range prunes months.
    update dedup_ledger d
    set retry_count = d.retry_count + x.retries, drift_count = d.drift_count + x.drifts, last_seen_at = p_at
    from (select p_stored[v.hit].place, min(v.row_first) as row_first, count(*) as retries, count(*) filter (where v.status = 'DRIFT') as drifts
          from unnest(p_verdicts) v where v.hit > 0 and v.adds group by v.hit) x
    where d.ctid = x.place and d.first_seen_at = x.row_first and d.first_seen_at between v_from and v_to;

    if v_drifts then
        for v_full in
            select v.head, v.row_first, coalesce(p_stored[v.hit].key, p_lines[v.head].key) as key
            from unnest(p_verdicts) v where v.adds group by v.head, v.hit, v.row_first
            having bool_or(v.status = 'DRIFT') and count(*) + coalesce(p_stored[v.hit].retry_count, 0) > p_keep
        loop
            v_review := v_review || array(
                select x.line
                from (select min(v.line) as line, row_number() over (order by min(v.line)) <= min(k.room) as fits
                      from dedup_drifts_1(p_lines[v_full.head].scope, v_full.key, v_full.row_first) k, unnest(p_verdicts) v
                      where k.room > 0 and v.head = v_full.head and v.fresh and v.status = 'DRIFT' and dedup_reviewed_1(v.reason)
                        and p_lines[v.line].payload <> all(k.hashes)
                      group by p_lines[v.line].payload) x
                where x.fits);
        end loop;
    end if;

    -- The ordinal includes the events that this chunk moved to the row.
    insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, state, reason,
                                origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
                                scope, key, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode)
    select p_at, v.row_first, v.row_key, v.matched, v.status, case when v.status <> 'SEEN' then 'open' end, v.reason,
           p_gate, l.topic, l.partition, l.epoch, l."offset", l.client, l.attempt,
           coalesce(l.scope, l.account), l.key, l.payload, l.source, split_part(l.account, ':', 2), nullif(p_times[v.line], '-infinity'),
           case when v.status = 'DRIFT' then l.canonical end, case when v.status = 'DRIFT' then l.mode end
    from (select x.*, row_number() over (partition by x.head order by x.line rows unbounded preceding) as ordinal
          from unnest(p_verdicts) x where x.adds or x.status = 'INVALID') v,
         lateral (select (p_lines[v.line]).*) l
    where v.fresh and (v.ordinal + coalesce(p_stored[v.hit].retry_count, 0) <= p_keep or v.status = 'INVALID'
                       or v.reason = 'correction' or v.line = any(v_review));
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Registers one chunk of records and advances the positions of their partitions.
-- It is called as one autocommit statement, so no lock is held while PostgreSQL
-- waits for a client. Redelivered records are judged again but counted once.
--
--   p_gate, p_scopes, p_entry, p_windows  see dedup_lock_scopes_1
--   p_keep          duplicate events to keep per row
--   p_advances      the raw partitions, sorted by topic ID and partition
--   p_totals        the records and bytes per tenant:flow
--   p_lines         the records, then their aliases. The reason of a line with a key is
--                   its flow's on_drift; see dedup_on_drift_1.
--   p_takeovers     see dedup_takeover_2; null if there are none
--   p_times         per record: its timestamp, or -infinity if unknown; null if all are.
--                   Null elements would make each subscript scan the array.
--
--   at              the registration time
--   seqs            new sequence number per partition
--   refused_scopes  scopes that belong to the other ingress
--   refused_lines   lines that an output topic rejected earlier. After either refusal
--                   nothing is registered: the caller marks those records INVALID
--                   and calls again.
--   orphans         lines that closed a row whose record lies in a gap
--   verdicts        in line order. A line without one was inserted and is NEW.
--   stored          the rows that the verdicts refer to
create or replace function dedup_register_5(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[], p_times timestamptz[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[]
)
language plpgsql volatile
-- The steps inherit these settings. Each statement is planned once, as index probes,
-- and keeps that plan while the tables grow from empty.
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    v_windows     integer[];
    v_redelivered boolean[];
    v_expired     dedup_row_1[];
    v_matches     dedup_match_1[];
    v_moved       dedup_left_2[];
    v_aliases     boolean := p_lines[cardinality(p_lines)].alias_of is not null;
    v_orphaned    boolean;
begin
    select * into refused_scopes, v_windows from dedup_lock_scopes_1(p_gate, p_scopes, p_entry, p_windows);
    if cardinality(refused_scopes) > 0 then
        return;
    end if;
    -- Read once, after the locks: a writer never dates its rows before those it waited for.
    at := clock_timestamp();
    if cardinality(p_advances) > 0 then
        select * into seqs, v_redelivered from dedup_lock_positions_1(p_advances, p_lines);
    end if;
    if to_regclass('public.dedup_ledger' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null
       or to_regclass('public.dedup_sighting' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    if v_redelivered is not null then
        select * into refused_lines, v_expired from dedup_redelivery_1(at, p_lines, v_redelivered);
        -- A rejected correction has no row that says so, only its event.
        refused_lines := refused_lines || array(
            select l.line from unnest(p_lines) l
            where l.nth = l.line and v_redelivered[l.nth] and l.reason = 'correction' and exists (
                select from dedup_sighting s
                where (s.origin_topic, s.origin_partition, s.origin_offset, s.origin_epoch) = (l.topic, l.partition, l."offset", l.epoch)
                  and s.state is not null and s.reason = 'output.rejected' offset 0));
        if cardinality(refused_lines) > 0 then
            return;
        end if;
    end if;
    if p_takeovers is not null then
        perform dedup_takeover_2(at, p_lines, v_windows, p_takeovers);
    end if;

    stored := dedup_live_rows_1(at, p_lines, v_windows);
    if cardinality(stored) > 0 then
        select v_aliases or bool_or(x.aliases), bool_or(exists (select from dedup_gap g where g.topic_id = x.topic))
        into v_aliases, v_orphaned
        from (select r.topic, bool_or(r.alias_of is not null) as aliases from unnest(stored) r group by r.topic) x;
    end if;
    if v_orphaned then
        select * into stored, orphans from dedup_close_orphans_1(at, p_lines, v_expired, stored);
    end if;
    if v_aliases or cardinality(v_expired) > 0 then
        select * into stored, v_matches from dedup_match_aliases_1(p_gate, p_lines, v_redelivered, stored, v_expired);
    else
        v_matches := dedup_match_keys_1(p_lines, stored);
    end if;
    verdicts := dedup_judge_1(p_gate, at, p_lines, v_redelivered, stored, v_matches);
    if cardinality(verdicts) > 0 then
        verdicts := dedup_on_drift_1(p_gate, p_lines, verdicts);
    end if;
    if v_redelivered is not null then
        select * into verdicts, v_moved from dedup_move_events_1(at, p_lines, v_redelivered, verdicts);
        verdicts := dedup_demote_2(at, p_lines, p_times, verdicts);
        perform dedup_update_drifts_1(at, p_lines, p_times, verdicts);
    end if;

    perform dedup_insert_rows_2(p_gate, at, p_lines, p_times, verdicts);
    if cardinality(verdicts) > 0 then
        perform dedup_store_duplicates_2(p_gate, p_keep, at, p_lines, p_times, stored, verdicts);
    end if;
    if v_moved is not null then
        perform dedup_uncount_1(p_lines, v_moved);
    end if;
    perform dedup_count_1(at, p_totals, p_lines, v_redelivered, verdicts);
    if cardinality(p_advances) > 0 then
        perform dedup_advance_positions_1(at, p_advances);
    end if;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Registers a batch of API requests. It wraps dedup_register_5, which documents the shared
-- parameters and results. A request's origin is (client, attempt).
--
--   l_named  per line: the client chose the attempt ID, so it may retry with it
--   retries  the original answers to retried attempts. If there are any, nothing is
--            registered, and the caller sends the other lines again.
create or replace function dedup_call_3(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[], l_named boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out retries dedup_retry_1[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set enable_memoize = off
set jit = off
as $$
declare
    v_windows integer[];
begin
    if true = any(l_named) then
        -- A retry is answered even if its scope now belongs to Kafka.
        select s.windows into v_windows from dedup_lock_scopes_1(3::smallint, p_scopes, null, null) s;
        at := clock_timestamp();
        retries := dedup_retries_1(at, p_lines, v_windows, l_named);
        if cardinality(retries) > 0 then
            return;
        end if;
    end if;
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored
    from dedup_register_5(p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers, null);
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Recovers one batch of a partition's committed outputs into the ledger, after
-- PostgreSQL lost commits or another tool changed the group offset. NEW outputs
-- become rows; the others become events and counts. Repeating a batch changes nothing.
--
--   p_topic, p_partition, p_claim  the partition and the session's fencing token
--   p_seq                    sequence number to catch up with
--   p_known_*                expected sequence number and decided offset
--   p_to_epoch, p_to_offset  committed offset after this batch
--   p_outputs                end offsets of the outputs there, as JSON
--   p_keep                   duplicate events to keep per row
--   p_scopes                 ledger scopes, distinct and sorted by byte
--
-- Per output, ordered by origin, from its headers
--   l_status, l_reason       verdict and reason code
--   l_epoch, l_offset        the raw record
--   l_account, l_source      tenant:flow; sending service
--   l_scope, l_h, l_key      ledger scope, digest and primary key
--   l_bytes, l_payload       payload size and SHA-256
--   l_first, l_expires       the row's window; null for INVALID
--   l_matched                the matching key, unless it is the primary key of both
--   l_mode, l_canonical      hash mode and canonical hash of a NEW or DRIFT, from its payload; or null
--   l_time                   the raw record's timestamp, or null
--
--   k_line, k_h, k_key       aliases of NEW outputs, in line order
--   g_*                      raw ranges without an output, recorded as gaps
--
-- Returns the position's seq, d_epoch and d_offset. Raises DL001 and DL002.
create or replace function dedup_learn_5(
    p_topic uuid, p_partition integer, p_claim uuid, p_seq bigint,
    p_known_seq bigint, p_known_d_epoch integer, p_known_d_offset bigint,
    p_to_epoch integer, p_to_offset bigint, p_outputs text, p_keep integer, p_scopes text[],
    l_status text[], l_epoch integer[], l_offset bigint[], l_account text[],
    l_scope text[], l_h bigint[], l_key text[], l_reason text[], l_bytes bigint[],
    l_payload bytea[], l_source text[], l_first timestamptz[], l_expires timestamptz[],
    l_matched text[], l_mode text[], l_canonical bytea[], l_time timestamptz[], k_line integer[], k_h bigint[], k_key text[],
    g_from_epoch integer[], g_from_offset bigint[], g_to_epoch integer[], g_to_offset bigint[],
    out seq bigint, out d_epoch integer, out d_offset bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set enable_hashjoin = off
set jit = off
as $$
declare
    v_now      timestamptz;
    v_position dedup_position;
    v_locked   integer;
    v_account  text;
    v_place    tid;
    v_first    timestamptz;
    v_kept     bigint;
    v_row_key  text;
    v_known    boolean;
    v_counted  boolean;
    v_passed   boolean;
    v_matched  text;
    v_alias_of text;
    v_reopened timestamptz;
    v_k        integer := coalesce(cardinality(k_line), 0);
    v_a        integer := 1;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_learn_5 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- Scopes first, then the position, as the registration does.
    insert into dedup_scope (scope, gate) select s, 1 from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
    select count(*) into v_locked
    from (select s.scope from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update) x;
    if v_locked < coalesce(cardinality(p_scopes), 0) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
    v_now := clock_timestamp();
    select * into v_position from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition for no key update;
    if not found or v_position.claim <> p_claim or v_position.timeline <> dedup_timeline_1()
       or v_position.seq < p_known_seq or (v_position.d_epoch, v_position.d_offset) < (p_known_d_epoch, p_known_d_offset) then
        raise exception 'claim, timeline, seq or D is not what the session left' using errcode = 'DL002';
    end if;

    update dedup_scope s set max_window = x.win
    from (select y.scope, max(ceil(extract(epoch from y.expires - y.first)))::integer win
          from (select unnest(l_scope) scope, unnest(l_first) first, unnest(l_expires) expires) y where y.scope is not null group by 1) x
    where s.scope = x.scope and s.max_window < x.win;
    if to_regclass('public.dedup_sighting' || to_char(v_now at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    for i in 1 .. coalesce(cardinality(l_status), 0) loop
        v_account := coalesce(l_account[i], '?:?');

        if l_status[i] = 'NEW' and l_key[i] is not null then -- a Kafka tombstone has no key
            v_known := exists (
                select from dedup_ledger d
                where d.h = l_h[i] and d.key = l_key[i] and d.scope = l_scope[i]
                  and d.origin_offset = l_offset[i] and d.origin_epoch = l_epoch[i]
                  and d.origin_partition = p_partition and d.origin_topic = p_topic);
            -- A reopened row comes back closed, so it takes no key from the copy that followed it.
            select min(a.at) into v_reopened from dedup_action a
            where a.scope = l_scope[i] and a.key = l_key[i] and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
              and (a.detail->>'firstSeenAt')::timestamptz = l_first[i];
            -- Treat each alias like the primary key below. Another record loses only the
            -- conflicting key and keeps its others.
            while v_a <= v_k and k_line[v_a] <= i loop
                if k_line[v_a] = i and not v_known then
                    if l_expires[i] > v_now and v_reopened is null then
                        update dedup_ledger d set closed_at = v_now, closed_by = 'learned'
                        where d.h = k_h[v_a] and d.key = k_key[v_a] and d.scope = l_scope[i]
                          and d.closed_at is null and d.expires_at > v_now;
                    end if;
                    if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                        perform dedup_month_1(l_first[i]);
                    end if;
                    insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                              origin_gate, origin_topic, scope, key, alias_of, payload_sha256, canonical_sha256, hash_mode, source_service, flow, closed_at, closed_by, record_time)
                    values (k_h[v_a], l_first[i], l_first[i], l_expires[i], l_offset[i], p_partition, l_epoch[i],
                            1, p_topic, l_scope[i], k_key[v_a], l_key[i], l_payload[i], l_canonical[i], coalesce(l_mode[i], 'raw'), l_source[i], split_part(v_account, ':', 2),
                            v_reopened, case when v_reopened is not null then 'reopened' end, l_time[i]);
                    -- A DRIFT of another partition that was recovered first knew only this alias.
                    update dedup_sighting s set row_key = nullif(l_key[i], s.key)
                    where s.scope || ' ' || coalesce(s.row_key, s.key) = l_scope[i] || ' ' || k_key[v_a] and s.status like 'DRIFT'
                      and s.row_first_seen_at = l_first[i];
                end if;
                v_a := v_a + 1;
            end loop;
            continue when v_known;
            -- The record is in clean, so it replaces a live row that another origin
            -- inserted after the loss, unless its own window has ended.
            if l_expires[i] > v_now and v_reopened is null then
                update dedup_ledger d set closed_at = v_now, closed_by = 'learned'
                where d.h = l_h[i] and d.key = l_key[i] and d.scope = l_scope[i]
                  and d.closed_at is null and d.expires_at > v_now;
            end if;
            if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                perform dedup_month_1(l_first[i]);
            end if;
            insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                      origin_gate, origin_topic, scope, key, payload_sha256, canonical_sha256, hash_mode, source_service, flow, closed_at, closed_by, record_time)
            values (l_h[i], l_first[i], l_first[i], l_expires[i], l_offset[i], p_partition, l_epoch[i],
                    1, p_topic, l_scope[i], l_key[i], l_payload[i], l_canonical[i], coalesce(l_mode[i], 'raw'), l_source[i], split_part(v_account, ':', 2),
                    v_reopened, case when v_reopened is not null then 'reopened' end, l_time[i]);
        end if;

        -- Below D it was counted when it was decided. It may have become a correction later.
        v_counted := (l_epoch[i], l_offset[i]) < (v_position.d_epoch, v_position.d_offset);
        v_passed := l_status[i] = 'DRIFT' and l_reason[i] is not distinct from 'correction';
        if not v_counted then
            perform dedup_account_1(v_account, date_trunc('hour', coalesce(case when l_status[i] = 'NEW' then l_first[i] end, v_now), 'UTC'),
                                    l_status[i], 1, l_bytes[i]);
        end if;
        continue when l_status[i] = 'NEW' or v_counted and not v_passed;

        v_kept := 0;
        v_row_key := null;
        if l_status[i] in ('SEEN', 'DRIFT') then
            v_matched := coalesce(l_matched[i], l_key[i]);
            select d.ctid, d.first_seen_at, d.retry_count + 1, d.key, d.alias_of into v_place, v_first, v_kept, v_row_key, v_alias_of from dedup_ledger d
            where d.h = case when v_matched = l_key[i] then l_h[i] else dedup_digest_1(l_scope[i], v_matched) end
              and d.key = v_matched and d.scope = l_scope[i]
              and d.first_seen_at = l_first[i]
            order by d.closed_at is null desc limit 1;
            if v_alias_of is not null then
                -- Counted at the row of the primary key. Rows of one time and key
                -- lie in one scope, so this is the one that the alias names.
                select d.ctid, d.first_seen_at, d.retry_count + 1, d.key into v_place, v_first, v_kept, v_row_key from dedup_ledger d
                where d.h = dedup_digest_1(l_scope[i], v_alias_of) and d.key = v_alias_of and d.scope = l_scope[i]
                  and d.first_seen_at = l_first[i]
                order by d.closed_at is null desc limit 1;
            end if;
            if not found then
                v_kept := 0;
                v_row_key := case when l_status[i] = 'DRIFT' then v_matched end;
            elsif not v_counted then
                update dedup_ledger d set retry_count = d.retry_count + 1, last_seen_at = v_now,
                       drift_count = d.drift_count + case when l_status[i] = 'DRIFT' then 1 else 0 end
                where d.ctid = v_place and d.first_seen_at = v_first;
            end if;
        end if;
        if v_passed then
            -- The record is in clean, so it replaces an uncommitted correction that was
            -- registered after the loss.
            update dedup_sighting s set reason = 'drift.repeated'
            from dedup_equal_drifts_1(l_scope[i], v_row_key, l_first[i], l_payload[i], l_mode[i], l_canonical[i]) e
                 join dedup_position p on p.topic_id = e.topic and p.partition = e.partition
            where s.ctid = e.place and s.seen_at = e.seen_at and e.reason = 'correction' and (e.epoch, e."offset") >= (p.w_epoch, p.w_offset);
        end if;
        if v_passed and v_counted then
            update dedup_sighting s set reason = l_reason[i], state = null
            from dedup_equal_drifts_1(l_scope[i], v_row_key, l_first[i], l_payload[i], l_mode[i], l_canonical[i]) e
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (e.topic, e.partition, e.epoch, e."offset") = (p_topic, p_partition, l_epoch[i], l_offset[i]);
            continue when found;
        end if;
        if v_kept <= p_keep or v_passed or l_status[i] = 'DRIFT' and dedup_reviewed_1(l_reason[i]) and (
            select k.room > 0 and l_payload[i] <> all(k.hashes) from dedup_drifts_1(l_scope[i], v_row_key, v_first) k)
        then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
                                        scope, key, status, state, reason, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode)
            values (v_now, case when v_kept > 0 then v_first else l_first[i] end, nullif(v_row_key, l_key[i]), l_matched[i],
                    l_offset[i], p_partition, l_epoch[i], 1, p_topic,
                    coalesce(l_scope[i], v_account), l_key[i], l_status[i],
                    case when l_status[i] <> 'SEEN' then 'open' end, l_reason[i], l_payload[i], l_source[i], split_part(v_account, ':', 2),
                    l_time[i], l_canonical[i], case when l_status[i] = 'DRIFT' then coalesce(l_mode[i], 'raw') end);
        end if;
    end loop;
    insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
    select v_now, p_topic, p_partition, g.*, 'no_output'
    from unnest(g_from_epoch, g_from_offset, g_to_epoch, g_to_offset) g
    on conflict do nothing;

    update dedup_position p
    set seq = greatest(p.seq, p_seq) + 1, updated_at = v_now,
        d_epoch = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.d_epoch end,
        d_offset = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.d_offset end,
        -- The committed offset never decreases, even if a batch is repeated.
        w_epoch = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.w_epoch end,
        w_offset = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) <= (p_to_epoch, p_to_offset) then p_outputs::jsonb else p.outputs end
    where p.topic_id = p_topic and p.partition = p_partition
    returning p.seq, p.d_epoch, p.d_offset into seq, d_epoch, d_offset;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Marks a registered record INVALID after an output topic rejected it. Closes all
-- its rows, or corrects its duplicate event, and moves its hourly count. The record
-- is identified by its origin, so a second call changes nothing.
--
--   p_topic, p_partition, p_epoch, p_offset  the raw record
--   p_claim                         the session's fencing token
--   p_account, p_bytes              tenant:flow; payload size
--   p_scope, p_key, p_h             ledger scope, key and digest; null without a key
--   p_payload, p_canonical, p_mode  its hashes as registered
--   p_source, p_reason              sending service; reason code
--   k_h, k_key                      its aliases
--   p_time                          its timestamp, or null
--
-- Raises DL001, and DL002 also if the record is not below the decided offset.
create or replace function dedup_reject_3(
    p_topic uuid, p_partition integer, p_claim uuid, p_epoch integer, p_offset bigint,
    p_account text, p_scope text, p_key text, p_h bigint, p_bytes bigint,
    p_payload bytea, p_canonical bytea, p_mode text, p_source text, p_reason text,
    k_h bigint[], k_key text[], p_time timestamptz
) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_now  timestamptz;
    v_at   timestamptz;
    v_was  text;
    v_row  record;
    v_seen record;
    v_hour timestamptz;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_reject_3 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    -- It closes a row, so it takes the scope lock as every writer does.
    perform 1 from dedup_scope s where s.scope = p_scope for no key update;
    v_now := clock_timestamp();
    -- Only a record that was decided can be refused by an output.
    perform 1 from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition and p.claim = p_claim and p.timeline = dedup_timeline_1()
      and (p_epoch, p_offset) < (p.d_epoch, p.d_offset)
    for no key update;
    if not found then
        raise exception 'claim, timeline or D is not what the session left' using errcode = 'DL002';
    end if;

    select d.ctid as place, d.first_seen_at, d.closed_by, min(d.first_seen_at) over () as counted_at into v_row from dedup_ledger d
    where d.h = p_h and d.key = p_key and d.scope = p_scope
      and d.origin_offset = p_offset and d.origin_epoch = p_epoch
      and d.origin_partition = p_partition and d.origin_topic = p_topic
    order by d.first_seen_at desc limit 1;
    if found then
        if v_row.closed_by = 'output.rejected' then
            return;
        end if;
        update dedup_ledger d set closed_at = coalesce(d.closed_at, v_now), closed_by = 'output.rejected'
        where d.ctid = v_row.place and d.first_seen_at = v_row.first_seen_at;
        -- Close the rows of its aliases too.
        for i in 1 .. coalesce(cardinality(k_h), 0) loop
            update dedup_ledger d set closed_at = coalesce(d.closed_at, v_now), closed_by = 'output.rejected'
            where d.h = k_h[i] and d.key = k_key[i] and d.scope = p_scope and d.first_seen_at = v_row.first_seen_at
              and d.origin_offset = p_offset and d.origin_epoch = p_epoch
              and d.origin_partition = p_partition and d.origin_topic = p_topic;
        end loop;
        v_was := 'NEW';
        v_at := v_row.counted_at; -- the hour where it was counted
    end if;

    if v_was is null then
        select d.ctid as place, d.seen_at, d.status, d.row_first_seen_at, coalesce(d.row_key, d.key) as row_key into v_seen from dedup_sighting d
        where d.scope = coalesce(p_scope, p_account) and d.key is not distinct from p_key
          and d.origin_offset = p_offset and d.origin_epoch = p_epoch
          and d.origin_partition = p_partition and d.origin_topic = p_topic
        limit 1;
        if found then
            if v_seen.status = 'INVALID' then
                return;
            end if;
            update dedup_sighting d set status = 'INVALID', state = 'open', reason = p_reason
            where d.ctid = v_seen.place and d.seen_at = v_seen.seen_at;
            v_was := v_seen.status;
            v_hour := date_trunc('hour', v_seen.seen_at, 'UTC');
            update dedup_ledger d
            set retry_count = greatest(0, d.retry_count - 1), drift_count = greatest(0, d.drift_count - (v_was = 'DRIFT')::integer)
            where d.h = case when v_seen.row_key = p_key then p_h else dedup_digest_1(p_scope, v_seen.row_key) end
              and d.scope = p_scope and d.key = v_seen.row_key and d.first_seen_at = v_seen.row_first_seen_at;
        elsif p_key is null then
            -- A Kafka tombstone has neither row nor event: assume the current hour.
            v_was := 'NEW';
            v_at := v_now;
        else
            -- A duplicate without a stored event: assume the hour of the row's latest one.
            v_at := v_now;
            select case when d.payload_sha256 = p_payload then 'SEEN'
                        when d.hash_mode <> p_mode or p_mode = 'raw' or d.canonical_sha256 is distinct from p_canonical then 'DRIFT'
                        else 'SEEN' end as status, coalesce(p.last_seen_at, d.last_seen_at) as last_seen_at,
                   coalesce(p.key, d.key) as row_key, coalesce(p.h, d.h) as row_h, d.first_seen_at
            into v_seen
            from (select p_h as h, p_key as key, 0 as nth
                  union all select unnest(k_h), unnest(k_key), generate_subscripts(k_h, 1)) x
            join dedup_ledger d on d.h = x.h and d.key = x.key and d.scope = p_scope and d.closed_at is null and d.expires_at > v_now
            left join dedup_ledger p on p.h = dedup_digest_1(p_scope, d.alias_of) and p.key = d.alias_of and p.scope = p_scope
                and p.first_seen_at = d.first_seen_at
            order by x.nth, d.first_seen_at desc limit 1;
            if found then
                v_was := v_seen.status;
                v_at := v_seen.last_seen_at;
                update dedup_ledger d
                set retry_count = greatest(0, d.retry_count - 1), drift_count = greatest(0, d.drift_count - (v_was = 'DRIFT')::integer)
                where d.h = v_seen.row_h and d.scope = p_scope and d.key = v_seen.row_key and d.first_seen_at = v_seen.first_seen_at;
            end if;
        end if;
    end if;

    if v_at is not null then
        v_hour := date_trunc('hour', v_at, 'UTC');
        if to_regclass('public.dedup_sighting' || to_char(v_at at time zone 'UTC', '_YYYY_MM')) is null then
            perform dedup_month_1(v_at);
        end if;
        insert into dedup_sighting (seen_at, row_first_seen_at, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
                                    scope, key, status, state, reason, payload_sha256, source_service, flow, record_time)
        values (v_at, null, p_offset, p_partition, p_epoch, 1, p_topic,
                coalesce(p_scope, p_account), p_key, 'INVALID', 'open', p_reason, p_payload, p_source, split_part(p_account, ':', 2), p_time);
    end if;
    if v_was is not null then
        perform dedup_account_1(p_account, v_hour, 'INVALID', 1, p_bytes);
        perform dedup_account_1(p_account, v_hour, v_was, -1, -p_bytes);
    end if;
end
$$;
-- +goose StatementEnd
