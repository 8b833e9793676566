-- Trigger function: records that the month named by the trigger's argument was written to.
-- `dedup archive run` installs it on a month's partitions before the export, and does not
-- drop a month that has such a record. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_archive_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into public.dedup_archive_change (month) values (tg_argv[0]) on conflict do nothing;
    return null;
end
$$;
