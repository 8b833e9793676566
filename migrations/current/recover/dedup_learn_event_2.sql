-- A step of dedup_learn_7: restores the event of a SEEN, DRIFT or INVALID output, if
-- dedup_store_duplicates_3 would have stored one.
--
--   p_counted  the ledger has decided the record before, so it may have an event
create or replace function dedup_learn_event_2(
    p_now timestamptz, p_keep integer, p_output dedup_output_1, p_counted boolean, p_document text
) returns void
language plpgsql volatile
as $$
declare
    o             alias for p_output;
    is_drift      constant boolean := o.status = 'DRIFT';
    is_correction constant boolean := is_drift and o.reason is not distinct from 'correction';
    message_key   text;
    ordinal       bigint := 0;
    needs_event   boolean;
begin
    if o.status <> 'INVALID' and o.key is not null then
        select * into message_key, ordinal from dedup_learn_duplicate_1(p_now, o, p_counted);
    end if;

    if is_correction then
        -- The record is in clean, so it replaces an uncommitted correction that was registered after the loss.
        update dedup_sighting s set reason = 'drift.repeated'
        from dedup_equal_drifts_2(o.scope, message_key, o.first_seen_at, o.payload, o.mode, o.canonical) e
             join dedup_position p on p.topic_id = e.topic and p.partition = e.partition
        where s.ctid = e.place and s.seen_at = e.seen_at and e.reason = 'correction'
          and (e.epoch, e."offset") >= (p.w_epoch, p.w_offset)
          -- On its own partition, the payload can pass again after another version.
          and (e.topic, e.partition) <> (o.topic, o.partition);
    end if;

    if is_correction and p_counted then
        update dedup_sighting s set reason = o.reason, state = null
        from dedup_equal_drifts_2(o.scope, message_key, o.first_seen_at, o.payload, o.mode, o.canonical) e
        where s.ctid = e.place and s.seen_at = e.seen_at
          and (e.topic, e.partition, e.epoch, e."offset") = (o.topic, o.partition, o.epoch, o."offset");
        if found then
            return;
        end if;
    end if;

    needs_event := ordinal <= p_keep
        or is_correction
        or o.reason is not distinct from 'feed.repeats'
        or is_drift and dedup_own_item_1(o.reason)
        or is_drift and o.observed is true and o.reason is distinct from 'drift.repeated';
    if not needs_event and is_drift and dedup_reviewed_1(o.reason) then -- a payload's first copy
        needs_event := not exists (
            select from dedup_equal_drifts_2(o.scope, message_key, o.first_seen_at, o.payload, null, null) e
            where dedup_reviewed_1(e.reason));
    end if;
    if needs_event is not true then
        return;
    end if;

    insert into dedup_sighting (
        seen_at, row_first_seen_at, row_key, matched, status, reason,
        state,
        delivered_as, retry_number,
        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
        scope, key, payload_sha256, source_service, flow, record_time,
        canonical_sha256, hash_mode,
        aliases,
        document_kind, envelope,
        own_number, file_hash,
        source_name, sender,
        sent_by, feed)
    values (
        p_now, o.first_seen_at, nullif(message_key, o.key), o.matched, o.status, o.reason,
        case when o.status = 'SEEN' then null when o.observed then 'released' else 'open' end,
        case when o.observed then 'observed' end, substring(p_document from '^[1-9][0-9]*')::integer,
        dedup_gate_kafka_1(), o.topic, o.partition, o.epoch, o."offset",
        coalesce(o.scope, o.account), o.key, o.payload, o.source, split_part(o.account, ':', 2), o.record_time,
        case when o.key is not null then o.canonical end, case when is_drift then coalesce(o.mode, 'raw') end,
        case when is_drift then nullif(array_to_string(o.aliases, ' '), '') end,
        dedup_document_1(p_document, 'kind'), dedup_document_1(p_document, 'envelope'),
        dedup_document_1(p_document, 'number'), decode(dedup_document_1(p_document, 'file'), 'hex'),
        dedup_document_1(p_document, 'name'), case when o.key is null then encode(o.canonical, 'escape') end,
        dedup_document_1(p_document, 'sender'), dedup_document_1(p_document, 'feed'));

    -- If a rejection had made this copy a review item, open that again while the consumer wants the version.
    perform dedup_offer_copy_1(o.scope, message_key, o.first_seen_at, r.facts)
    from dedup_rejections_1(o.scope, message_key, o.first_seen_at) r
    where case when r.facts->>'item' = dedup_delivery_1(o.topic, o.partition, o."offset", null) then
        (dedup_wanted_1(o.scope, message_key, o.first_seen_at, r.payload, r.version, null)).wanted <> 'no'
        and not exists (
            select from dedup_ledger d -- a copy has replaced the withdrawn row
            where d.h = o.h and d.scope = o.scope and d.key = o.key and d.first_seen_at > o.first_seen_at
              and d.origin_gate = dedup_gate_kafka_1() and coalesce(d.canonical_sha256, d.payload_sha256) = r.version)
    end;

    perform dedup_dismiss_again_1(format('kafka:%s/%s/%s/%s', o.topic, o.partition, o.epoch, o."offset"));
end
$$;
