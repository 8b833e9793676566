-- Returns the positions that a filter is expected to advance and recover. The filter, the API and
-- the purge wait for these and no others. Left out are those of a topic that is retired or that a
-- filter has marked as removed, and those of the split stage.
--
-- It has no settings, so that PostgreSQL inlines it.
create or replace function dedup_filtered_positions() returns setof dedup_position
language sql stable
as $$
    select p.* from public.dedup_position p
    where not p.intake and p.retired_at is null and p.removed_claim is distinct from p.claim
$$;
