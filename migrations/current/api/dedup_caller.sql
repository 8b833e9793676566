-- Refuses an API request with DL004 while PostgreSQL may lack keys that Kafka has committed, as after a restore; see
-- dedup_behind. Otherwise it returns dedup_gate_api(). A caller passes that result as the p_gate of its
-- registration, so the check runs first and in the same statement.
create or replace function dedup_caller(p_scopes text[], p_entry text[]) returns smallint
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_server constant text := dedup_server();
begin
    -- Usually every position is in sync on this server. An index can serve < and >, but not <>.
    if not exists (select from dedup_position p where p.known_by < v_server or p.known_by > v_server) then
        return dedup_gate_api();
    end if;
    if cardinality(dedup_behind(p_scopes, p_entry)) > 0 then
        raise exception 'Kafka may have committed what is not learned yet' using errcode = 'DL004';
    end if;
    return dedup_gate_api();
end
$$;
