-- A step of dedup_learn_events: inserts the events in line order, because the trigger dedup_review_once
-- opens an item only for a payload's first.
create or replace function dedup_learn_insert_events(
    p_now timestamptz, p_outputs dedup_output[], p_events dedup_output_event[]
) returns void
language plpgsql volatile
as $$
begin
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
    select
        p_now, o.first_seen_at, nullif(e.message_key, o.key), o.matched, o.status, o.reason,
        case when o.status = 'SEEN' then null when o.observed then 'released' else 'open' end,
        case when o.observed then 'observed' end, substring(o.document from '^[1-9][0-9]*')::integer,
        dedup_gate_kafka(), o.topic, o.partition, o.epoch, o."offset",
        coalesce(o.scope, o.account), o.key, o.payload, o.source, split_part(o.account, ':', 2), o.record_time,
        case when o.key is not null then o.canonical end, case when o.status = 'DRIFT' then coalesce(o.mode, 'raw') end,
        case when o.status = 'DRIFT' then nullif(array_to_string(o.aliases, ' '), '') end,
        dedup_document(o.document, 'kind'), dedup_document(o.document, 'envelope'),
        dedup_document(o.document, 'number'), decode(dedup_document(o.document, 'file'), 'hex'),
        dedup_document(o.document, 'name'), case when o.key is null then encode(o.canonical, 'escape') end,
        dedup_document(o.document, 'sender'), dedup_document(o.document, 'feed')
    from unnest(p_events) e, lateral (select (p_outputs[e.line]).*) o;
end
$$;
