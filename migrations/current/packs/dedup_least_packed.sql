-- Returns the fewest events that make a pack. Fewer save little or nothing.
create or replace function dedup_least_packed() returns integer
language sql immutable
as $$
    select 4
$$;
