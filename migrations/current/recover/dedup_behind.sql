-- Returns the indexes of the ledger scopes that must not get an API verdict now,
-- because PostgreSQL may lack records that Kafka has committed. Null or empty: none.
--
--   p_scopes  ledger scopes
--   p_entry   per scope: 'both', 'auto', or null to skip the scope. With 'auto' a
--             scope without a recorded ingress counts as fed by Kafka, because a
--             restore may have lost that record too.
--
-- A position is in sync while its known_by equals dedup_server(). A restore
-- changes that ID, so requests are refused before any filter has noticed, and until
-- the filter has recovered the missing rows and stored the new ID.
--
-- Each query takes its own snapshot, so a registration that follows sees at least
-- what this check saw.
create or replace function dedup_behind(p_scopes text[], p_entry text[]) returns integer[]
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_server constant text := dedup_server();
begin
    if not exists (select from dedup_position p where p.known_by < v_server)
       and not exists (select from dedup_position p where p.known_by > v_server) then
        return null;
    end if;
    if not exists (select from dedup_filtered_positions() p where p.known_by < v_server or p.known_by > v_server) then
        return null;
    end if;
    return array(
        select x.i from (select generate_subscripts(p_scopes, 1) i, unnest(p_scopes) scope, unnest(p_entry) entry) x
        left join dedup_scope s on s.scope = x.scope
        where x.entry = 'both' or x.entry = 'auto' and s.gate is null order by 1);
end
$$;
