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
