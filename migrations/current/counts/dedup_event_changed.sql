-- Trigger function: notes that a past event was added, changed or deleted, so that the sums
-- of its day are ignored and computed again. Each transaction writes rows of its own, so it
-- waits for no other. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_event_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into public.dedup_sum_change as c (day, xact, earliest)
    select date_trunc('day', t, 'UTC'), pg_current_xact_id(), min(t)
    from unnest(array[old.seen_at, new.seen_at]) t where t is not null group by 1
    on conflict (day, xact) do update set earliest = excluded.earliest where excluded.earliest < c.earliest;
    return null;
end
$$;
