-- Returns the fewest events that make a pack. One or two take more space in a pack than in rows.
create or replace function dedup_least_packed() returns integer
language sql immutable
as $$
    select 4
$$;
