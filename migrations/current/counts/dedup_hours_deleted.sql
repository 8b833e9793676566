-- Trigger function: notes the days of deleted hourly counts, whose sums are then ignored and
-- computed again. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_hours_deleted() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into dedup_day_change (day) select distinct date_trunc('day', d.hour, 'UTC') from deleted d on conflict do nothing;
    return null;
end
$$;
