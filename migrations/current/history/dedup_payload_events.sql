-- Returns the events from p_since on of the records that have a payload hash. The OR keeps the planner from the index
-- on the time. The planner inlines it.
create or replace function dedup_payload_events(p_payload bytea, p_since timestamptz) returns setof dedup_sighting
language sql stable
as $$
    (select s.* from public.dedup_sighting s
     where substr(s.payload_sha256, 1, 7) = substr(p_payload, 1, 7) and (s.payload_sha256 = p_payload) is true
       and (s.seen_at > p_since or s.seen_at = p_since)
     offset 0)
    union all
    select e.*
    from public.dedup_packs_with((public.dedup_payload_term(p_payload) || ':*')::tsquery, p_since, 'infinity') p,
         public.dedup_pack_events(p, array_positions(p.payloads, p_payload)) e
$$;
