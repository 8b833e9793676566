-- Returns the places, in the month of p_first, of a key's rows with that first_seen_at. On the records'
-- clock it starts at the window of p_time, or else at the newest, so it reads none of the earlier ones.
--
--   p_time  the timestamp of a record that was compared with the row, or null
create or replace function dedup_places_1(p_scope text, p_key text, p_first timestamptz, p_time timestamptz) returns tid[]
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
    v_h     constant bigint := dedup_digest_1(p_scope, p_key);
    v_place tid;
begin
    if p_time is null then
        select d.ctid into v_place from dedup_ledger d
        where d.h + 0 = v_h and d.window_end is not null and d.first_seen_at = p_first and (d.key, d.scope) is not distinct from (p_key, p_scope)
        order by d.window_end desc limit 1;
    else
        select d.ctid into v_place
        from (select d.ctid, d.first_seen_at, d.key, d.scope from dedup_ledger d
              where d.h + 0 = v_h and d.window_end > dedup_window_start_1(p_time, p_first) order by d.window_end limit c_near) d
        where (d.first_seen_at, d.key, d.scope) = (p_first, p_key, p_scope) limit 1;
    end if;
    if found then
        return array[v_place];
    elsif p_time is not null and not dedup_untimed_1(p_scope, p_first) then
        return '{}';
    end if;
    return array(select d.ctid from dedup_ledger d where d.h = v_h and d.first_seen_at = p_first and d.key = p_key and d.scope = p_scope);
end
$$;
