-- Tells whether the event s must outlast a purge up to p_cutoff, and its row with it: it is
-- newer, awaits review, may be redelivered, or answers an API attempt; see dedup_retries_1.
create or replace function dedup_event_needed_1(s dedup_sighting, p_cutoff timestamptz, p_uncommitted jsonb) returns boolean
language sql stable
as $$
    select s.seen_at >= p_cutoff or s.state is not distinct from 'open'
           or s.origin_gate = public.dedup_gate_api_1() and s.seen_at >= now() - interval '14 days'
           or (s.origin_offset >= (p_uncommitted ->> (s.origin_topic || '/' || s.origin_partition))::bigint) is true
$$;
