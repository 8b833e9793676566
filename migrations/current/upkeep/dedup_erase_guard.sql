-- Trigger function: refuses the audit event that starts `dedup tenant erase` if the tenant
-- is on hold, or if it has archived files and this database is a copy. The command checks
-- both itself; the trigger stops release 0.2.0, which does not.
-- Only the owner may call it.
create or replace function dedup_erase_guard() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    if dedup_held(new.place) then
        raise exception 'the tenant % is on hold', new.place;
    end if;
    if exists (select from dedup_archive_owner o where o.database_id not in ('', dedup_database()))
       and exists (select from dedup_archive_file f where f.tenant = new.place) then
        raise exception 'this database is a copy, and the archive belongs to the original';
    end if;
    return new;
end
$$;
