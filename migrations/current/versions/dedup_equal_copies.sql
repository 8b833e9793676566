-- Sums up, in one row, the stored DRIFT events of a message whose payload equals a line's.
-- The planner inlines it.
--
--   p_key, p_first   the message's row: primary key, first_seen_at
--   exist            there is such an event
--   own              one is the line's own, so the line is a redelivery
--   decided_as       what that event binds the line to; see dedup_drift_reason
--   observed_first   by that event, observe mode delivered the line as a new payload
--   same_envelope    one has the line's primary key
--   item_at          when the last review item was opened, or null
--   open_item_at     likewise, among those that are not released and that no correction of their chunk follows
--   bytes_in_review  an item has the line's very bytes
--
-- A redelivered record keeps its correction or item, whatever on_drift is now:
--
--     R is a correction and its batch is aborted; a copy on another partition is held
--     on_drift changes; R is redelivered, and only R can still bring the payload to clean
create or replace function dedup_equal_copies(p_gate smallint, p_line dedup_line, p_key text, p_first timestamptz)
returns table (
    exist boolean, own boolean, decided_as text, observed_first boolean,
    same_envelope boolean, item_at timestamptz, open_item_at timestamptz, bytes_in_review boolean
)
language sql stable
as $$
    with events as (
        select d.*,
               (d."offset", d.epoch, d.partition, d.topic)
                   = (p_line."offset", p_line.epoch, p_line.partition, p_line.topic) as own,
               d.reason in ('correction', 'drift.reverted', 'drift.rejected', 'drift.late', 'drift.dropped') as binding,
               d.payload = p_line.payload as same_bytes,
               -- As in dedup_review_once.
               d.state is not null and d.delivered_as is distinct from 'observed'
                   and (d.gate = public.dedup_gate_kafka() or p_gate <> public.dedup_gate_kafka()) as item
        from public.dedup_equal_drifts(p_line.scope, p_key, p_first, p_line.payload, p_line.mode, p_line.canonical) d
        where not public.dedup_neighbor_reason(d.reason) -- its release would go to another row
    )
    select count(*) > 0 as exist,
           bool_or(e.own) is true as own,
           coalesce(
               -- 'difference' stands for an ordinary review item, whose reason is worked out again.
               min(case when e.binding then e.reason when e.item then 'difference' end) filter (where e.own),
               -- It came while its bytes were in review.
               case when bool_or(e.own and e.state is null and public.dedup_reviewed(e.reason))
                     and bool_or(e.item and e.state = 'released' and e.same_bytes) then 'difference' end
           ) as decided_as,
           bool_or(e.own and e.delivered_as = 'observed' and e.reason is distinct from 'drift.repeated') is true
               as observed_first,
           bool_or(e.key = p_line.key) is true as same_envelope,
           max(e.seen_at) filter (where e.item) as item_at,
           max(e.seen_at) filter (where e.item and e.state <> 'released' and not exists (
               select from public.dedup_sighting s
               where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_line.scope
                 and s.seen_at = e.seen_at
                 -- Without this bound, the index of every month is locked.
                 and (s.seen_at > least(p_first, now()) - interval '31 days' or s.seen_at = p_first)
                 and s.origin_offset > e."offset" and s.reason = 'correction')
           ) as open_item_at,
           bool_or(e.item and e.same_bytes) is true as bytes_in_review
    from events e
$$;
