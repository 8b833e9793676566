-- Says whether the event s must outlast a purge up to p_cutoff, and its row with it.
--
--   p_uncommitted  the first offset that may be redelivered, by topic ID/partition
create or replace function dedup_event_needed(s dedup_sighting, p_cutoff timestamptz, p_uncommitted jsonb)
returns boolean
language sql stable
as $$
    select s.seen_at >= p_cutoff
        -- It awaits review.
        or s.state is not distinct from 'open'
        -- It answers the retry of an API attempt; see dedup_retries.
        or (s.origin_gate = public.dedup_gate_api() and s.seen_at >= now() - interval '14 days')
        -- Its record may be redelivered.
        or (s.origin_offset >= (p_uncommitted ->> (s.origin_topic || '/' || s.origin_partition))::bigint) is true
$$;
