-- Returns the positions that a filter is expected to advance and recover. The filter, the API and
-- the purge wait for these and no others. Left out are those of a topic that is retired, that its
-- group no longer consumes, or that the group has replaced by another of the same name, and those
-- of the split stage.
--
-- It has no settings, so that PostgreSQL inlines it.
create or replace function dedup_filtered_positions() returns setof dedup_position
language sql stable
as $$
    select p.* from public.dedup_position p
    where not p.intake and p.retired_at is null and p.removed_claim is distinct from p.claim
      and not exists (select from public.dedup_position q
                      where q.topic = p.topic and q.partition = p.partition and q.group_name = p.group_name and q.topic_id <> p.topic_id
                        and q.updated_at > p.updated_at and q.retired_at is null and q.removed_claim is distinct from q.claim)
$$;
