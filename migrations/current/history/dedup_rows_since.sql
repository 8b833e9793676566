-- Returns a key's rows for the checks of a release. If the released copy's row is on the records' clock,
-- it leaves out the windows that ended before that row's began.
--
--   p_doc  state.Resend
create or replace function dedup_rows_since(p_scope text, p_key text, p_doc jsonb) returns setof dedup_ledger
language plpgsql stable rows 2
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
declare
    v_h     constant bigint := dedup_digest(p_scope, p_key);
    v_first constant timestamptz := p_doc->>'firstSeenAt';
    v_own   constant tid[] := dedup_places(
        p_doc->>'scope', coalesce(p_doc->>'matched', p_doc->>'key'), v_first, null); -- the row that held the copy
    v_start timestamptz; -- of that row's window; null on the ledger's clock
begin
    select case when d.window_end is not null then dedup_window_start(d.record_time, d.first_seen_at) end into v_start
    from dedup_ledger d where d.ctid = any(v_own) and d.first_seen_at = v_first;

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
