-- Returns the events of the records that have a key, whichever row they met. The planner inlines it.
create or replace function dedup_key_events(p_scope text, p_key text) returns setof dedup_sighting
language sql stable
as $$
    select s.* from public.dedup_sighting s where s.scope = p_scope and s.key = p_key
    union all
    select e.* from public.dedup_packed_key(array[p_scope], p_key, '-infinity', 'infinity') e
$$;
