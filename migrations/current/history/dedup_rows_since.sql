-- Returns a key's rows for the checks of a release. If the released copy's row is on the records' clock,
-- it leaves out the windows that ended before that row's began.
--
--   p_doc  state.Resend
create or replace function dedup_rows_since(p_scope text, p_key text, p_doc jsonb) returns setof dedup_ledger
language plpgsql stable rows 2
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set enable_sort = off
set jit = off
as $$
declare
    v_h     constant bigint := dedup_digest(p_scope, p_key);
    v_first constant timestamptz := p_doc->>'firstSeenAt';
    v_scope constant text := p_doc->>'scope'; -- with v_key and v_first, the row that held the copy
    v_key   constant text := coalesce(p_doc->>'matched', p_doc->>'key');
    v_own_h constant bigint := dedup_digest(v_scope, v_key);
    v_start timestamptz; -- of that row's window; null on the ledger's clock
begin
    -- As in dedup_places, it searches from the newest window backwards.
    select dedup_window_start(d.record_time, d.first_seen_at) into v_start from dedup_ledger d
    where d.h + 0 = v_own_h and d.window_end is not null and d.first_seen_at = v_first
      and (d.key, d.scope) is not distinct from (v_key, v_scope)
    order by d.window_end desc limit 1;

    if v_start is null or dedup_untimed(p_scope, v_start) then
        -- Only the hash index finds rows on the ledger's clock.
        return query select d.* from dedup_ledger d
                     where d.h = v_h and d.key = p_key and d.scope = p_scope and (d.window_end <= v_start) is not true;
    else
        -- h + 0 selects the index of windows, which skips the earlier ones.
        return query select d.* from dedup_ledger d
                     where d.h + 0 = v_h and d.window_end > v_start
                       and (d.key, d.scope) is not distinct from (p_key, p_scope);
    end if;
end
$$;
