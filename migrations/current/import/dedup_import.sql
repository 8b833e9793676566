-- Inserts keys that another system accepted, for `dedup import`. Each row keeps the
-- given time, and its window starts there. The scope's ingress is not changed.
--
--   p_dry                return the same states and write nothing
--   p_client             name of the source system
--   l_scope, l_flow      per line: ledger scope and flow
--   l_h, l_key           digest and key
--   l_first, l_window    first acceptance; window in seconds
--   l_payload            SHA-256 of the payload
--
-- Returns one of the states declared below for each line. Of several lines with one key the first is inserted.
--
-- A key is known if it has a live row, or any row that began at l_first or later.
-- So repeating an import undoes nothing, and no row overlaps a newer one.
create or replace function dedup_import(
    p_dry boolean, p_client text,
    l_scope text[], l_flow text[], l_h bigint[], l_key text[], l_window integer[],
    l_first timestamptz[], l_payload bytea[],
    out states smallint[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_mergejoin = off
as $$
declare
    c_undecided     constant integer := 0; -- never returned
    c_inserted      constant integer := 1;
    c_known_equal   constant integer := 2; -- the key is known, with the same hash
    c_known_differs constant integer := 3; -- the key is known, with another hash
    c_expired       constant integer := 4; -- its window is already over
    c_in_future     constant integer := 5;
    c_month_removed constant integer := 6; -- the partition of its month was removed

    v_before timestamptz := clock_timestamp(); -- before the locks
    v_at     timestamptz;                      -- after them
    v_scopes text[];
    v_locked integer;
    v_window integer; -- the longest of these scopes and lines
    v_from   timestamptz;
    v_month  record;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_import works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;

    -- Only scopes with a line that may be inserted get a scope row.
    v_scopes := array(
        select distinct x.scope collate "C"
        from (select unnest(l_scope) scope, unnest(l_first) first, unnest(l_window) win) x
        where x.first <= v_before and x.first + make_interval(secs => x.win) > v_before
        order by 1);
    if not p_dry and cardinality(v_scopes) > 0 then
        -- Insert missing scopes before locking, in sorted order, to avoid deadlocks.
        insert into dedup_scope (scope) select s from unnest(v_scopes) s order by s collate "C" on conflict do nothing;
        select count(*) into v_locked
        from (select s.scope from dedup_scope s where s.scope = any(v_scopes) order by s.scope
              for no key update /* the scope lock */) x;
        if v_locked < cardinality(v_scopes) then
            raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
        end if;
    end if;

    -- A line that was in the future before locking stays refused, because its scope may not
    -- be locked. Expiry is judged after locking.
    v_at := clock_timestamp();
    states := array(
        select case when x.first > v_before then c_in_future
                    when x.first + make_interval(secs => x.win) <= v_at then c_expired
                    else c_undecided end
        from (select generate_subscripts(l_first, 1) i, unnest(l_first) first, unnest(l_window) win) x order by x.i);

    select greatest((select max(s.max_window) from dedup_scope s where s.scope = any(v_scopes)),
                    (select max(y.win) from (select unnest(l_window) win, unnest(states) state) y
                     where y.state = c_undecided))
    into v_window;

    if v_window is not null then
        -- Every running window began after v_from, so this finds both live rows and rows
        -- that began at the line's time or later.
        v_from := v_at - make_interval(secs => v_window) - interval '1 hour';
        states := array(
            with line as (
                select generate_subscripts(l_h, 1) i, unnest(l_scope) scope, unnest(l_h) h, unnest(l_key) key,
                       unnest(l_first) first, unnest(l_payload) payload, unnest(states) state
            ),
            -- A line is compared with its key's row, or else with the first line that has its key.
            compared as (
                select x.*, known.payload_sha256 as row_payload,
                       row_number() over same_key as ordinal, first_value(x.payload) over same_key as first_payload
                from line x
                left join lateral (
                    select d.payload_sha256 from dedup_ledger d
                    where x.state = c_undecided
                      and d.h = x.h and d.first_seen_at >= v_from and d.key = x.key and d.scope = x.scope
                      and (d.closed_at is null and d.expires_at > v_at or d.first_seen_at >= x.first)
                    order by d.closed_at is null and d.expires_at > v_at desc, d.first_seen_at desc
                    limit 1) known on true
                window same_key as (partition by x.state, known.payload_sha256 is null, x.scope, x.key order by x.i)
            )
            select case when z.state <> c_undecided then z.state
                        when z.row_payload = z.payload then c_known_equal
                        when z.row_payload is not null then c_known_differs
                        when z.ordinal = 1 then c_inserted
                        when z.first_payload = z.payload then c_known_equal
                        else c_known_differs end
            from compared z
            order by z.i);
    end if;

    -- Create missing partitions for old rows, but never one that was removed: its windows
    -- were declared over.
    for v_month in
        select x.month, m.oid is not null as there,
               exists (select from pg_inherits i
                       where i.inhrelid = m.oid and i.inhparent = 'public.dedup_ledger'::regclass
                         and not i.inhdetachpending) as attached
        from (select distinct date_trunc('month', y.first at time zone 'UTC') as month
              from (select unnest(l_first) first, unnest(states) state) y where y.state = c_inserted) x
        left join pg_class m
            on m.relnamespace = 'public'::regnamespace and m.relname = 'dedup_ledger' || to_char(x.month, '_YYYY_MM')
        order by 1
    loop
        if v_month.there and not v_month.attached then
            states := array(
                select case when y.state = c_inserted
                             and date_trunc('month', y.first at time zone 'UTC') = v_month.month then c_month_removed
                            else y.state end
                from (select generate_subscripts(l_first, 1) i, unnest(l_first) first, unnest(states) state) y
                order by y.i);
        elsif not v_month.there and not p_dry then
            perform dedup_month(v_month.month at time zone 'UTC');
        end if;
    end loop;

    if not p_dry and c_inserted = any(states) then
        -- Raise max_window first, or lookups would miss the longer row. For ledger_until, see dedup_record_clock.
        update dedup_scope s set max_window = greatest(s.max_window, x.win), ledger_until = null
        from (select y.scope, max(y.win) win
              from (select unnest(l_scope) scope, unnest(l_window) win, unnest(states) state) y
              where y.state = c_inserted group by y.scope) x
        where s.scope = x.scope and (s.max_window < x.win or s.ledger_until is not null);

        insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate,
                                  scope, key, payload_sha256, hash_mode, flow, origin_client)
        select x.h, x.first, x.first, x.first + make_interval(secs => x.win), dedup_gate_import(),
               x.scope, x.key, x.payload, 'raw', x.flow, p_client
        from (select unnest(l_h) h, unnest(l_first) first, unnest(l_window) win, unnest(l_scope) scope,
                     unnest(l_key) key, unnest(l_payload) payload, unnest(l_flow) flow, unnest(states) state) x
        where x.state = c_inserted;
    end if;
end
$$;
