-- Returns no row if dedup_arrivals lists nothing after a held copy, apart from its own release. It is much cheaper
-- than that function. The planner inlines it.
create or replace function dedup_may_be_followed(r dedup_request) returns setof boolean
language sql stable
as $$
    select true
    where r.first_seen_at > r.seen_at
       or exists (select from public.dedup_row_events(r.scope, r.row_key, r.first_seen_at) s
                  where (s.seen_at, s.origin_offset) > (r.seen_at, r."offset"))
       or exists (select from public.dedup_releases(r.scope, r.row_key, r.first_seen_at) q
                  where q.id is distinct from r.id)
$$;
