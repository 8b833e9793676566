-- Finds a key's ledger rows with a given first_seen_at, and returns their ctids. A ctid is unique only within one
-- month's partition, so callers compare first_seen_at too.
--
-- The hash index would return every row that the key ever had. Under window_clock: record those can be thousands,
-- so it first tries the index of windows, which h + 0 selects.
--
--   p_time  the timestamp of a record that was compared with the row, or null
create or replace function dedup_places(p_scope text, p_key text, p_first timestamptz, p_time timestamptz)
returns tid[]
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set enable_sort = off
set jit = off
as $$
declare
    c_near  constant integer := 4; -- the original is the first, unless rows were closed or inserted since
    v_h     constant bigint := dedup_digest(p_scope, p_key);
    v_place tid;
begin
    if p_time is null then -- search from the newest window backwards
        select d.ctid into v_place from dedup_ledger d
        where d.h + 0 = v_h and d.window_end is not null and d.first_seen_at = p_first
          and (d.key, d.scope) is not distinct from (p_key, p_scope)
        order by d.window_end desc limit 1;
    else -- search the first few windows that end after the record's time
        select d.ctid into v_place
        from (select d.ctid, d.first_seen_at, d.key, d.scope from dedup_ledger d
              where d.h + 0 = v_h and d.window_end > dedup_window_start(p_time, p_first)
              order by d.window_end limit c_near) d
        where (d.first_seen_at, d.key, d.scope) = (p_first, p_key, p_scope) limit 1;
    end if;
    if found then
        return array[v_place];
    elsif p_time is not null and not dedup_untimed(p_scope, p_first) then
        return '{}';
    end if;

    -- The row is on the ledger's clock, as most are.
    return array(select d.ctid from dedup_ledger d
                 where d.h = v_h and d.first_seen_at = p_first and d.key = p_key and d.scope = p_scope);
end
$$;
