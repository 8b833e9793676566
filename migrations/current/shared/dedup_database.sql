-- Returns an ID that survives a restart and a failover, and differs in a database made
-- from a dump or a template: the cluster's system identifier and the OIDs of the database
-- and of dedup_meta. Where the control data is refused, the OIDs remain.
create or replace function dedup_database() returns text
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_oids text := (select d.oid from pg_database d where d.datname = current_database())
        || '/' || 'dedup_meta'::regclass::oid;
begin
    return (select c.system_identifier from pg_control_system() c) || '/' || v_oids;
exception when feature_not_supported or insufficient_privilege or undefined_function then
    return '/' || v_oids;
end
$$;
