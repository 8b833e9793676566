-- Takes back one delivery, for a consumer's rejection or an API client's withdrawal. It writes the audit
-- event, whose detail has these facts under 'rejected':
--
--   delivery, sha256, version, flow  as in dedup_versions
--   released     it has needed a release, or would have outside observe mode. Sending it again does not count.
--   deliveredAt  when it went to clean
--   review       see dedup_review_facts. A withdrawal has none, and opens no item of its own.
--   topic, partition, offset  its raw record, if it has one
--   earlier      the first 8 bytes of the last 100 versions that were delivered before this one
--   equalBefore  how many deliveries of this version stand before it, as with a change back
--   item, mode   the held copy that gets a review item, if any, and its hash mode
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_withdrawn  nobody has judged the payload, so a held copy with the same bytes gets the item too
--   action       the audit event, also that of an earlier call; null after a first dry run
create or replace function dedup_give_back(
    p_dry boolean, p_actor text, p_reason text, p_scope text, p_key text, p_first timestamptz,
    p_delivery text, p_place text, p_withdrawn boolean,
    out action bigint, out repeated boolean, out facts jsonb
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    sent record; -- the delivery
    held record; -- an equal copy that was held because of it
begin
    perform dedup_lock_scopes(dedup_gate_any(), array[p_scope], null, null);
    select r.action, r.facts into action, facts
    from dedup_rejections(p_scope, p_key, p_first) r where r.facts->>'delivery' = p_delivery;
    repeated := found;
    if repeated then
        return;
    end if;

    -- Find the delivery, and what came before and after it.
    with history as (
        select x.*, row_number() over (order by x.at, x."offset") as n from dedup_versions(p_scope, p_key, p_first) x
    )
    select x.*,
           (select count(*) from history h
            where h.version = x.version and h.n < x.n and not h.rejected) as equal_before,
           exists (select from history h
                   where h.version = x.version and h.n > x.n and not h.rejected) as delivered_since,
           array(select encode(substr(h.version, 1, 8), 'hex') from history h
                 where h.n < (select min(f.n) from history f where f.version = x.version)
                 order by h.n desc limit 100) as earlier
    into strict sent
    from history x where x.delivery = p_delivery;

    -- The partner's resend may have come before the rejection, and was then held. Find it, to offer it for review.
    select e.*, l.first_seen_at, coalesce((e.event).hash_mode, l.hash_mode) as mode into held
    from dedup_ledger l, dedup_row_events(p_scope, p_key, l.first_seen_at) e
    where l.h = dedup_digest(p_scope, p_key) and l.scope = p_scope and l.key = p_key
      -- A copy that waited for one withdrawn row still waits when the next is withdrawn.
      and (l.first_seen_at = p_first or (p_withdrawn and l.closed_by = 'withdrawn'))
      -- It has the same version,
      and case when e.status = 'SEEN' then coalesce(l.canonical_sha256, l.payload_sha256)
               else coalesce((e.event).canonical_sha256, (e.event).payload_sha256) end = sent.version
      -- and has neither gone to clean nor a review item.
      and ((e.state is null and e.reason is distinct from 'correction' and (e.event).delivered_as is null)
           or (p_withdrawn and (e.event).delivered_as = 'equal'))
      -- After a rejection it must have other bytes, and must not be older than the delivery.
      and (p_withdrawn
           or ((e.event).payload_sha256 <> sent.payload
               and (sent.how = 'release' or (e.seen_at, e.origin_offset) > (sent.at, sent."offset")
                    or e.seen_at = sent.at)))
      and (e.event).origin_gate <> dedup_gate_import() and not sent.delivered_since
      and (p_withdrawn
           or (e.event).payload_sha256 not in (select r.payload from dedup_rejections(p_scope, p_key, p_first) r))
      and not exists (select from dedup_in_gap(e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset))
    order by (e.event).origin_gate, e.seen_at desc, e.origin_offset desc limit 1; -- only a Kafka record can be released

    facts := jsonb_strip_nulls(jsonb_build_object(
        'delivery', p_delivery, 'sha256', encode(sent.payload, 'hex'), 'version', encode(sent.version, 'hex'),
        'flow', sent.flow,
        'deliveredAt', sent.at,
        'review', case when not p_withdrawn then dedup_review_facts(p_scope, p_key, p_first, p_delivery) end,
        'released', (sent.how = 'release' and not sent.release ? 'repeats') or exists (
            select from dedup_equal_drifts(p_scope, p_key, p_first, sent.payload, null, null) e
            where e.delivered_as = 'observed' and dedup_reviewed(e.reason)),
        'topic', sent.topic, 'partition', sent.partition, 'offset', sent."offset",
        'earlier', sent.earlier, 'equalBefore', sent.equal_before,
        'item', nullif(
            dedup_delivery(held.origin_topic, held.origin_partition, held.origin_offset, held.seen_at), ''),
        'mode', held.mode));

    if not p_dry then
        perform dedup_offer_copy(p_scope, p_key, held.first_seen_at, facts);

        -- Its trigger calls dedup_open_item.
        insert into dedup_action (actor, kind, scope, key, place, reason, detail)
        values (p_actor, 'reject', p_scope, p_key, left(p_place, 300), p_reason,
                jsonb_build_object('outcome', 'done', 'firstSeenAt', p_first, 'rejected', facts))
        returning id into action;
    end if;
end
$$;
