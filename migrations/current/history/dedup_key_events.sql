-- Returns the events from p_since on of the records that have a key, whichever row they met. The OR keeps the planner
-- from the index on the time. The planner inlines it.
create or replace function dedup_key_events(p_scope text, p_key text, p_since timestamptz) returns setof dedup_sighting
language sql stable
as $$
    select s.* from public.dedup_sighting s
    where s.scope = p_scope and s.key = p_key and (s.seen_at > p_since or s.seen_at = p_since)
    union all
    select e.* from public.dedup_packed_key(array[p_scope], p_key, date_trunc('month', p_since, 'UTC'), 'infinity') e
    where e.seen_at >= p_since
$$;
