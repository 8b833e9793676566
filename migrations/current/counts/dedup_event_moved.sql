-- Trigger function: an event that moves to another row loses the number that it had on the first.
-- Only the owner may call it.
create or replace function dedup_event_moved() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    new.retry_number := null;
    return new;
end
$$;
