-- Deletes what purge_after allows from p_pages pages of one month. A record's rows, aliases and
-- events go together. Runs with the owner's privileges, and never deletes a live row.
--
--   p_events  the pages are those of dedup_sighting, for events that have no row
--   p_after   purge_after in seconds by tenant:flow
--
-- It chooses without a lock, and then deletes under the scope locks what has not changed since.
-- Every new duplicate updates its row, so that row stays. So does one with an event that
-- dedup_unpack_expired has left in its pack.
create or replace function dedup_purge(
    p_events boolean, p_month timestamptz, p_page bigint, p_pages integer, p_after jsonb,
    out rows bigint, out events bigint
)
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set jit = off
as $$
declare
    v_end     constant timestamptz := (p_month at time zone 'UTC' + interval '1 month') at time zone 'UTC';
    v_from    constant tid := format('(%s,0)', p_page);
    v_to      constant tid := format('(%s,0)', p_page + p_pages);
    v_horizon constant timestamptz := dedup_purge_horizon();
    v_newest  constant timestamptz := v_horizon - make_interval( -- the latest cutoff of any flow
        secs => (select greatest(1, min(a.value::integer)) from jsonb_each(p_after) a));
    v_open    jsonb; -- the first offset that may be redelivered, by topic ID/partition
    v_rows    dedup_purgeable[];
    v_events  dedup_purgeable[];
    v_scopes  text[];
begin
    select jsonb_object_agg(p.topic_id || '/' || p.partition, least(p.w_offset, p.d_offset))
    into v_open from dedup_position p where p.retired_at is null;

    -- 1. Choose.
    if p_events then
        v_events := array(
            select row(s.ctid, s.xmin, s.seen_at, s.scope, null, null)::dedup_purgeable
            from dedup_sighting s,
                 lateral (select v_horizon - make_interval(
                     secs => (p_after ->> (split_part(s.scope, ':', 1) || ':' || s.flow))::integer) as cutoff) c
            where s.seen_at >= p_month and s.seen_at < v_end and s.ctid >= v_from and s.ctid < v_to
              and (s.seen_at < v_newest) is true
              and not dedup_event_needed(s, c.cutoff, v_open)
              -- It never had a row, or that row would have expired before the cutoff and is gone.
              and (s.row_first_seen_at is null
                   or (s.row_first_seen_at + make_interval(
                           secs => (select x.max_window from dedup_scope x where x.scope = s.scope)) < c.cutoff
                       and cardinality(dedup_places(
                           s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at, s.record_time)) = 0
                       -- A copy that was judged on the ledger's clock can have any timestamp.
                       and cardinality(dedup_places(
                           s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at, null)) = 0)));
    else
        with old as materialized (
            -- The primary rows that expired before their flow's cutoff.
            select d.ctid as place, d.xmin as version, d.scope, d.key, d.first_seen_at, d.retry_count, c.cutoff
            from dedup_ledger d,
                 lateral (select v_horizon - make_interval(
                     secs => (p_after ->> (split_part(d.scope, ':', 1) || ':' || d.flow))::integer) as cutoff) c
            where d.first_seen_at >= p_month and d.first_seen_at < v_end and d.ctid >= v_from and d.ctid < v_to
              and d.expires_at < v_newest and d.expires_at < c.cutoff and d.alias_of is null
              -- Keep those that answer an API retry, that may be redelivered, or that lie in an open gap.
              and (d.origin_gate <> dedup_gate_api() or d.first_seen_at < now() - interval '14 days')
              and (d.origin_offset >= (v_open ->> (d.origin_topic || '/' || d.origin_partition))::bigint) is not true
              and (d.origin_topic is null
                   or d.origin_topic <> all(array(select g.topic_id from dedup_gap g where g.acknowledged_at is null))
                   or not exists (
                       select from dedup_gap g
                       where g.topic_id = d.origin_topic and g.partition = d.origin_partition
                         and g.acknowledged_at is null
                         and (g.from_epoch, g.from_offset) <= (d.origin_epoch, d.origin_offset)
                         and (d.origin_epoch, d.origin_offset) < (g.to_epoch, g.to_offset) offset 0))
        ), parts as materialized (
            -- Their events (event is true), the alias rows of the same time (false), and the rows themselves (null).
            select o.scope, o.key, true as event, s.place, s.version, s.seen_at as at, o.first_seen_at,
                   dedup_event_needed(s.event, o.cutoff, v_open) as needed
            from old o, dedup_row_events(o.scope, o.key, o.first_seen_at) s
            where s.place is not null
            union all
            select o.scope, o.key, true, null, null, s.seen_at, o.first_seen_at, true
            from old o, dedup_row_events(o.scope, o.key, o.first_seen_at) s
            where s.place is null and o.retry_count > 0
            union all
            select a.*
            from (select o.first_seen_at, min(o.cutoff) as cutoff from old o group by 1) t,
                 lateral (select d.scope, d.alias_of, false, d.ctid, d.xmin, d.first_seen_at, d.first_seen_at,
                                 d.expires_at >= t.cutoff
                          from dedup_ledger d
                          where d.first_seen_at = t.first_seen_at and d.alias_of is not null offset 0) a
            union all
            select o.scope, o.key, null, o.place, o.version, o.first_seen_at, o.first_seen_at, false from old o
        ), judged as (
            -- A record goes if its primary row is old, and none of its parts is needed.
            select f.*, bool_or(f.needed) over w as kept, bool_or(f.event is null) over w as chosen
            from parts f window w as (partition by f.scope, f.key, f.first_seen_at)
        )
        select array_agg(row(j.place, j.version, j.at, j.scope, j.key, j.first_seen_at)::dedup_purgeable)
                   filter (where j.event is not true),
               array_agg(row(j.place, j.version, j.at, j.scope, j.key, j.first_seen_at)::dedup_purgeable)
                   filter (where j.event)
        into v_rows, v_events
        from judged j where j.chosen and not j.kept;
    end if;

    -- 2. Take the scope locks.
    v_scopes := array(select distinct x.scope from unnest(v_rows || v_events) x);
    perform from dedup_scope s where s.scope = any(v_scopes) order by s.scope for no key update;

    -- 3. Delete.
    with checked as materialized (
        -- An update since step 1 has changed xmin.
        select x.*, false as event,
               exists (select from dedup_ledger d
                       where d.ctid = x.place and d.first_seen_at = x.at and d.xmin = x.version
                         and d.first_seen_at >= p_month and d.first_seen_at < v_end offset 0) as same
        from unnest(v_rows) x
        union all
        select x.*, true,
               exists (select from dedup_sighting s
                       where s.ctid = x.place and s.seen_at = x.at and s.xmin = x.version offset 0)
        from unnest(v_events) x
    ), deletable as materialized (
        -- All of a record stays if one of its rows or events has changed, or if its tenant is under a legal hold.
        select *
        from (select x.*, bool_and(x.same) over (partition by x.scope, x.key, x.first_seen_at) as unchanged
              from checked x) y
        where y.unchanged
          and split_part(y.scope, ':', 1) <> all(array(select t.tenant from dedup_tenant t where t.held))
    ), gone_rows as (
        delete from dedup_ledger d
        where d.ctid = any(array(select w.place from deletable w where not w.event))
          and d.first_seen_at >= p_month and d.first_seen_at < v_end
        returning d.scope, d.flow, d.origin_topic, d.origin_partition, d.origin_offset, d.first_seen_at as at
    ), gone_events as (
        delete from dedup_sighting s using deletable w
        where w.event and s.ctid = w.place and s.seen_at = w.at and s.xmin = w.version
        returning s.scope, s.flow, s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at
    ), noted as (
        -- Remember how far each partition is purged, so that a replay does not miss those records unnoticed.
        insert into dedup_purged as p (scope, flow, topic_id, partition, to_offset, purged_to)
        select g.scope, g.flow,
               coalesce(g.origin_topic, '00000000-0000-0000-0000-000000000000'), coalesce(g.origin_partition, 0),
               coalesce(max(g.origin_offset) + 1, 0), max(g.at)
        from (table gone_rows union all table gone_events) g group by 1, 2, 3, 4 order by 1, 2, 3, 4
        on conflict on constraint dedup_purged_pkey do update
        set to_offset = greatest(p.to_offset, excluded.to_offset), purged_to = greatest(p.purged_to, excluded.purged_to)
    )
    select (select count(*) from gone_rows), (select count(*) from gone_events) into rows, events;
end
$$;
