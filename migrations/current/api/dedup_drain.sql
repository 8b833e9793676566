-- Stores registrations that Redis answered NEW under `durability: fast`. Any process
-- may send a line, any number of times. No two lines of a call have the same key.
--
--   l_scope, l_h, l_key   per line: ledger scope, digest and key
--   l_account             tenant:flow
--   l_first, l_expires    the window that the client was given
--   l_payload, l_source   payload hash; sending service
--   l_client, l_attempt   origin
--
-- Returns the time (at), and one of the states declared below for each line.
-- live_* describe the row that holds the key now, for the cache; live_gate is null if there is none.
create or replace function dedup_drain(
    l_scope text[], l_account text[], l_h bigint[], l_key text[], l_first timestamptz[], l_expires timestamptz[],
    l_payload bytea[], l_source text[], l_client text[], l_attempt text[],
    out at timestamptz, out states smallint[],
    out live_gate smallint[], out live_client text[], out live_attempt text[], out live_first timestamptz[],
    out live_expires timestamptz[], out live_payload bytea[], out live_retry bigint[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
as $$
declare
    -- Inserted and counted as NEW. If an ended row of the key reaches into the window, the new row starts after it:
    -- rows never overlap.
    c_inserted constant smallint := 1;
    -- The origin has this row already, or got SEEN from PostgreSQL because Redis's answer was lost. Nothing is written.
    c_known    constant smallint := 2;
    -- A row that Redis did not know holds the key. Counted as NEW and stored closed (fast.doubled), so audits find it
    -- and no verdict depends on it.
    c_doubled  constant smallint := 3;

    v_scopes text[] := array(select distinct s collate "C" from unnest(l_scope) s order by 1);
    v_locked integer;
    v_window integer;
    v_from   timestamptz;
    v_begins timestamptz[]; -- per line: first_seen_at of its row
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_drain works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    -- Insert missing scopes before locking, in sorted order, to avoid deadlocks.
    insert into dedup_scope (scope, gate)
    select s, dedup_gate_api() from unnest(v_scopes) s order by s collate "C" on conflict do nothing;
    select count(*), max(x.max_window) into v_locked, v_window
    from (select s.max_window from dedup_scope s where s.scope = any(v_scopes) order by s.scope
          for no key update /* the scope lock */) x;
    if v_locked < cardinality(v_scopes) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
    at := clock_timestamp();
    v_from := least(at, (select min(f) from unnest(l_first) f)) - make_interval(secs => v_window) - interval '1 hour';

    -- Compare each line x with the stored rows of its key, which r sums up.
    with line as materialized (
        select x.*, r.ends,
               case when r.rows = 0 then c_inserted
                    when r.own then c_known
                    when (select true from dedup_sighting s
                          where s.scope = x.scope and s.key = x.key and s.seen_at >= x.first - interval '1 second'
                            and s.origin_gate = dedup_gate_api()
                            and s.origin_client = x.client and s.origin_attempt = x.attempt limit 1) then c_known
                    when r.ends > at or r.ends >= x.expires then c_doubled
                    else c_inserted end::smallint as state
        from (select generate_subscripts(l_h, 1) i, unnest(l_scope) scope, unnest(l_h) h, unnest(l_key) key,
                     unnest(l_first) first, unnest(l_expires) expires,
                     unnest(l_client) client, unnest(l_attempt) attempt) x,
             lateral (
                 select count(*) as rows,
                        bool_or(o.own and (o.in_window or o.expires_at = x.expires)) as own,
                        max(o.ends) filter (where o.in_window) as ends
                 from (select d.expires_at, least(d.closed_at, d.expires_at) as ends,
                              d.origin_gate = dedup_gate_api()
                                  and d.origin_client = x.client and d.origin_attempt = x.attempt as own,
                              greatest(d.first_seen_at, x.first)
                                  < least(d.closed_at, d.expires_at, x.expires) as in_window
                       from dedup_ledger d
                       where d.h = x.h and d.first_seen_at >= v_from and d.key = x.key and d.scope = x.scope) o) r)
    select array_agg(l.state order by l.i),
           array_agg(case l.state when c_inserted then greatest(l.first, l.ends) else l.first end order by l.i)
    into states, v_begins from line l;

    perform dedup_month(m.month at time zone 'UTC')
    from (select distinct date_trunc('month', b at time zone 'UTC') as month from unnest(v_begins) b offset 0) m
    where to_regclass('public.dedup_ledger' || to_char(m.month, '_YYYY_MM')) is null;

    -- Raise max_window first, or lookups would miss the longer row.
    update dedup_scope s set max_window = x.win
    from (select y.scope, ceil(extract(epoch from max(y.expires - y.first)))::integer win
          from (select unnest(l_scope) scope, unnest(l_first) first, unnest(l_expires) expires) y group by 1) x
    where s.scope = x.scope and s.max_window < x.win;

    insert into dedup_ledger (
        h, first_seen_at, last_seen_at, expires_at, closed_at, closed_by, origin_offset, origin_gate,
        scope, key, payload_sha256, hash_mode, source_service, flow, origin_client, origin_attempt)
    select x.h, x.first, x.first, x.expires,
           case x.state when c_doubled then x.first end, case x.state when c_doubled then 'fast.doubled' end,
           1, dedup_gate_api(),
           x.scope, x.key, x.payload, 'raw', x.source, split_part(x.account, ':', 2), x.client, x.attempt
    from (select unnest(l_h) h, unnest(v_begins) first, unnest(l_expires) expires, unnest(l_scope) scope,
                 unnest(l_key) key, unnest(l_payload) payload, unnest(l_source) source, unnest(l_account) account,
                 unnest(l_client) client, unnest(l_attempt) attempt, unnest(states) state) x
    where x.state <> c_known;

    -- Same lock order as dedup_register.
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    select x.account, date_trunc('hour', x.first, 'UTC'), 'NEW', count(*), 0, 0, 0, 0, count(*)
    from (select unnest(l_account) account, unnest(v_begins) first, unnest(states) state) x
    where x.state <> c_known group by 1, 2 order by x.account collate "C", 2
    on conflict (scope, hour, status) do update
    set count = d.count + excluded.count, requests = d.requests + excluded.count;
    perform dedup_late_counts(v_begins);

    -- No second lookup is needed if every line was inserted unchanged.
    if c_inserted = all(states) and v_begins = l_first then
        return;
    end if;
    select array_agg(l.origin_gate order by x.i), array_agg(l.origin_client order by x.i),
           array_agg(l.origin_attempt order by x.i), array_agg(l.first_seen_at order by x.i),
           array_agg(l.expires_at order by x.i), array_agg(l.payload_sha256 order by x.i),
           array_agg(l.retry_count order by x.i)
    into live_gate, live_client, live_attempt, live_first, live_expires, live_payload, live_retry
    from (select generate_subscripts(l_h, 1) i, unnest(l_scope) scope, unnest(l_h) h, unnest(l_key) key) x
    left join lateral (select d.* from dedup_ledger d
                       where d.h = x.h and d.first_seen_at >= v_from and d.key = x.key and d.scope = x.scope
                         and d.closed_at is null and d.expires_at > at and d.origin_gate <> dedup_gate_kafka()
                       order by d.first_seen_at desc limit 1) l on true;
end
$$;
