-- Records duplicates that the API answered from Redis: updates retry_count and
-- last_seen_at, adds events and counts them as SEEN. It inserts no ledger row and
-- decides no verdict. A row that has been closed or removed is not updated.
--
--   p_keep                duplicate events to keep per row
--   p_process, p_number   the sender and its increasing flush number
--   p_scopes, p_accounts  ledger scopes; tenant:flow scopes of the hourly counts
--
-- Per ledger row
--   r_scope, r_h, r_key   index into p_scopes; digest; key
--   r_first, r_payload    its first_seen_at; the duplicates' payload hash
--
-- Per duplicate. A line without an attempt sums up several, which are only counted.
--   l_row, l_account      indexes into the r_ arrays and p_accounts
--   l_at                  the sender's estimate of PostgreSQL's clock
--   l_count, l_bytes      number of duplicates and their size
--   l_client, l_attempt, l_source  origin and sending service
--   l_named               the client chose the attempt; the line is skipped if it has an event
--
-- Returns the time (at) and each row's retry count. If p_number is not above the
-- sender's last, again is true and nothing is written. Numbers are compared by order
-- because an abandoned statement may still run after later flushes.
create or replace function dedup_repeats(
    p_keep integer, p_process uuid, p_number bigint, p_scopes text[], p_accounts text[],
    r_scope integer[], r_h bigint[], r_key text[], r_first timestamptz[], r_payload bytea[],
    l_row integer[], l_account integer[], l_at timestamptz[], l_count bigint[], l_bytes bigint[],
    l_client text[], l_attempt text[], l_source text[], l_named boolean[],
    out at timestamptz, out again boolean, out retry bigint[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
set jit = off
as $$
declare
    -- Per element of the r_ arrays, about the row that holds its counters; null if that was removed or closed.
    v_place tid[];
    v_key   text[];
    v_retry bigint[];      -- its retry_count before this call
    v_added bigint[];      -- what this call adds to that

    v_seen  timestamptz[]; -- per duplicate: the time of its event
    v_month timestamptz;
    v_line  integer;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_repeats works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;

    -- 1. Skip a flush that is already stored. This also locks: a resent flush waits for the original.
    insert into dedup_flush as f (process, number, flushed_at) values (p_process, p_number, clock_timestamp())
    on conflict (process) do update
    set number = excluded.number, flushed_at = excluded.flushed_at where f.number < excluded.number;
    again := not found;
    if again then
        at := clock_timestamp();
        return;
    end if;
    if p_number = 1 then -- a new process forgets those that ended long ago
        delete from dedup_flush f
        where f.process in (select o.process from dedup_flush o
                            where o.flushed_at < clock_timestamp() - interval '30 days' for update skip locked);
    end if;

    perform from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update /* the scope lock */;
    at := clock_timestamp();
    if to_regclass('public.dedup_sighting' || to_char(at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months(3);
    end if;

    -- 2. Find each row d, and for an alias its primary row p.
    select array_agg(coalesce(p.ctid, d.ctid) order by x.i), array_agg(coalesce(p.key, d.key)::text order by x.i),
           array_agg(coalesce(p.retry_count, d.retry_count) order by x.i)
    into v_place, v_key, v_retry
    from (select generate_subscripts(r_h, 1) i, unnest(r_h) h, unnest(r_key) key, unnest(r_scope) scope,
                 unnest(r_first) first) x
    left join lateral (select l.ctid, l.key, l.retry_count, l.alias_of from dedup_ledger l
                       where l.h = x.h and l.first_seen_at = x.first and l.key = x.key and l.scope = p_scopes[x.scope]
                         and l.closed_at is null limit 1) d on true
    left join lateral (select l.ctid, l.key, l.retry_count from dedup_ledger l
                       where d.alias_of is not null and l.h = dedup_digest(p_scopes[x.scope], d.alias_of)
                         and l.first_seen_at = x.first and l.key = d.alias_of and l.scope = p_scopes[x.scope]
                         and l.alias_of is null limit 1) p on true;

    -- 3. Drop the attempts that have an event: a retry that reached another process may have been counted first.
    -- From here on, i is the index of a duplicate, and nr that of its row.
    for v_line in
        select c.i
        from (select generate_subscripts(l_row, 1) i, unnest(l_row) nr, unnest(l_named) named) c,
             lateral (select from dedup_sighting s
                      where s.scope = p_scopes[r_scope[c.nr]] and s.key = r_key[c.nr]
                        and s.row_first_seen_at = r_first[c.nr]
                        and s.origin_client = l_client[c.i] and s.origin_attempt = l_attempt[c.i] limit 1) counted
        where true = any(l_named) and c.named and v_retry[c.nr] is distinct from 0
    loop
        l_count[v_line] := 0;
        l_bytes[v_line] := 0;
        l_attempt[v_line] := null;
    end loop;

    -- 4. Keep each event's time between the row's start and now, in an existing partition.
    v_month := date_trunc('month', at, 'UTC');
    v_seen := array(
        select case
            when y.seen between v_month and at then y.seen
            when to_regclass('public.dedup_sighting' || to_char(y.seen at time zone 'UTC', '_YYYY_MM')) is null then at
            else y.seen end
        from (select c.i, greatest(least(c.seen, at), r_first[c.nr]) as seen
              from (select generate_subscripts(l_row, 1) i, unnest(l_row) nr, unnest(l_at) seen) c) y
        order by y.i);

    -- 5. Sum up the duplicates of each row. A primary key and its aliases share one sum.
    v_added := array(
        select sum(x.n) over (partition by x.place, x.first, case when x.place is null then x.nr end)::bigint
        from (select c.nr, v_place[c.nr] as place, r_first[c.nr] as first, sum(c.n) as n
              from (select unnest(l_row) nr, unnest(l_count) n union all select generate_subscripts(r_h, 1), 0) c
              group by c.nr) x
        order by x.nr);

    -- 6. Insert events until a row has p_keep. The ordinal counts a row's duplicates in this call.
    insert into dedup_sighting (
        seen_at, row_first_seen_at, row_key,
        matched,
        reason,
        origin_offset, origin_gate, scope, key, status, payload_sha256,
        source_service, flow, origin_client, origin_attempt,
        retry_number)
    select v_seen[c.i], r_first[c.nr], nullif(v_key[c.nr], r_key[c.nr]),
           case when v_key[c.nr] <> r_key[c.nr] then r_key[c.nr] end,
           case when v_key[c.nr] <> r_key[c.nr] then 'alias' end,
           c.i, dedup_gate_api(), p_scopes[r_scope[c.nr]], r_key[c.nr], 'SEEN', r_payload[c.nr],
           l_source[c.i], split_part(p_accounts[l_account[c.i]], ':', 2), l_client[c.i], l_attempt[c.i],
           c.ordinal + v_retry[c.nr]
    from (select y.i, y.nr,
                 sum(y.n) over (partition by v_place[y.nr], r_first[y.nr], case when v_place[y.nr] is null then y.nr end
                                order by y.i) as ordinal
          from (select generate_subscripts(l_row, 1) i, unnest(l_row) nr, unnest(l_count) n) y) c
    where l_attempt[c.i] is not null and c.ordinal + coalesce(v_retry[c.nr], 0) <= p_keep;

    -- 7. Raise the counters. The ctids are still valid: nobody else updates these rows without the scope lock.
    update dedup_ledger l
    set retry_count = l.retry_count + x.n, last_seen_at = greatest(l.last_seen_at, x.seen)
    from (select v_place[c.nr] as place, r_first[c.nr] as first, sum(c.n) as n, max(c.seen) as seen
          from (select unnest(l_row) nr, unnest(l_count) n, unnest(v_seen) seen) c
          where v_place[c.nr] is not null group by 1, 2) x
    where l.ctid = x.place and l.first_seen_at = x.first;

    -- Same lock order as dedup_register.
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    select p_accounts[c.account], date_trunc('hour', c.seen, 'UTC'), 'SEEN', sum(c.n), sum(c.bytes), 0, 0, 0, 0
    from (select unnest(l_account) account, unnest(v_seen) seen, unnest(l_count) n, unnest(l_bytes) bytes) c
    where c.n > 0 group by 1, 2 order by p_accounts[c.account] collate "C", 2
    on conflict (scope, hour, status) do update set count = d.count + excluded.count, bytes = d.bytes + excluded.bytes;
    perform dedup_late_counts(v_seen);

    retry := array(
        select coalesce(v_retry[x.nr] + v_added[x.nr], 0) from (select generate_subscripts(r_h, 1) nr) x order by x.nr);
end
$$;
