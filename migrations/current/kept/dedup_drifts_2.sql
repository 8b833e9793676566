-- Returns how many more review items a row may open. The limit keeps a key that all messages
-- share by mistake from filling the list. Only open items count, so a key without room is always
-- in review.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
create or replace function dedup_drifts_2(p_scope text, p_key text, p_first timestamptz) returns integer
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
as $$
declare
    c_limit constant integer := 1000;
begin
    return c_limit - (select count(*) from (
        select from (select s.* from dedup_sighting s
                     where s.scope || '/' || coalesce(s.row_key, s.key) = p_scope || '/' || p_key and s.state like 'open' and s.status = 'DRIFT' offset 0) s
        where s.row_first_seen_at = p_first limit c_limit) x);
end
$$;
