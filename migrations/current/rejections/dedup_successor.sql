-- What has the consumer got in place of a rejected delivery? Both results are null if it has got nothing.
--
--   repeated  an equal payload. If that was rejected too, it has an item of its own.
--   replaced  a correction, replacement or cancellation that is not rejected
--   followed  a version that may be one of those; see dedup_replaces
--
--   p_rejection      state.Decision
--   p_queued_before  a queued release counts only if it was queued before this time
--
-- A recovered event has the time of its recovery, so offsets decide the order wherever they can.
create or replace function dedup_successor(
    p_rejection jsonb, p_queued_before timestamptz, out outcome text, out delivered_at timestamptz
)
language plpgsql stable
as $$
declare
    v_during constant tstzrange := dedup_answered_during(p_rejection);
begin
    with versions as (
        -- Every delivery of the message, with the earliest time that is known for it.
        select v.*,
               least(v.at, (v.rejection->>'at')::timestamptz, (v.rejection#>>'{rejected,deliveredAt}')::timestamptz)
                   as sent_at,
               bool_or(v.rejected) over (partition by v.version) as version_rejected
        from dedup_versions(p_rejection->>'scope', p_rejection->>'key', (p_rejection->>'firstSeenAt')::timestamptz) v
        where not v.queued or v.at < p_queued_before
    ), own as materialized (
        -- The rejected one.
        select v.* from versions v where v.delivery = p_rejection#>>'{rejected,delivery}'
    ), others as (
        -- How each of the others relates to it. A release is sent later than its offset suggests.
        select v.*,
               v.payload = own.payload or v.version = own.version
                   or (v.release ? 'versionOf' and v.release->>'matched' like 'body:%') is true as equal,
               (v.sent_at, v."offset") > (own.sent_at, own."offset") as later_by_time,
               case when (v.topic, v.partition) = (own.topic, own.partition) then case
                   when v."offset" < own."offset" and v.how <> 'release' then false
                   when v."offset" > own."offset" and own.how <> 'release' then true
               end end as later_by_offset,
               dedup_replaces(v.how, v.kind, own.kind) as replaces
        from own, versions v
        where v.delivery <> own.delivery and not v.other_message
    ), judged as (
        -- The first case that applies counts. Null: this delivery does not take the rejected one's place.
        select o.sent_at, case
            when o.release->>'repeats' = p_rejection->>'id' then 'repeated'
            when o.release ? 'repeats' and dedup_is_file(o.kind) then null
            when coalesce(o.later_by_offset, o.later_by_time) is not true then null
            when o.equal then case when o.sent_at <@ v_during then 'repeated' end
            when o.rejected then null

            -- An older version that is sent again after its own rejection does not replace a newer one.
            when p_rejection#>'{rejected,earlier}' ? encode(substr(o.version, 1, 8), 'hex')
                 and (o.version_rejected or o.later_by_offset is null and o.how <> 'release') then null

            when o.replaces then 'replaced'
            when o.replaces is null then 'followed'
        end as result
        from others o
    )
    select j.result, j.sent_at into outcome, delivered_at
    from judged j
    where j.result is not null
    order by array_position('{repeated,replaced,followed}', j.result), j.sent_at
    limit 1;
end
$$;
