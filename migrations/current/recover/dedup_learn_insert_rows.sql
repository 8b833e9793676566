-- A step of dedup_learn_rows: inserts a row for each key, and creates the months that they need.
create or replace function dedup_learn_insert_rows(
    p_now timestamptz, p_outputs dedup_output[], p_keys dedup_output_key[], p_retries bigint[], p_drifts bigint[]
) returns void
language plpgsql volatile
as $$
begin
    perform dedup_month(m.start)
    from (select distinct date_trunc('month', p_outputs[k.line].first_seen_at, 'UTC') as start
          from unnest(p_keys) k offset 0) m
    where to_regclass('public.dedup_ledger' || to_char(m.start at time zone 'UTC', '_YYYY_MM')) is null;

    perform dedup_note_documents(array(
        select distinct p_outputs[k.line].scope from unnest(p_keys) k where dedup_numbered(k.key)));

    insert into dedup_ledger (
        h, scope, key, alias_of,
        first_seen_at, expires_at, record_time, window_end,
        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
        payload_sha256, canonical_sha256, hash_mode, source_service, flow,
        closed_at, closed_by,
        last_seen_at,
        retry_count,
        drift_count,
        document_kind,
        envelope, file_hash,
        source_name, sent_by,
        feed, document_date)
    select
        k.h, o.scope, k.key, case when not k.is_primary then o.key end,
        o.first_seen_at, o.expires_at, o.record_time, o.window_end,
        dedup_gate_kafka(), o.topic, o.partition, o.epoch, o."offset",
        o.payload, o.canonical, coalesce(o.mode, 'raw'), o.source, split_part(o.account, ':', 2),
        k.reopened_at, case when k.reopened_at is not null then 'reopened' end,
        case when k.is_primary and p_retries[k.line] > 0 then p_now else o.first_seen_at end,
        case when k.is_primary then p_retries[k.line] else 0 end,
        case when k.is_primary then p_drifts[k.line] else 0 end,
        dedup_document(o.document, 'kind'),
        dedup_document(own.document, 'envelope'), decode(dedup_document(own.document, 'file'), 'hex'),
        dedup_document(own.document, 'name'), dedup_document(own.document, 'sender'),
        dedup_document(own.document, 'feed'), dedup_document(o.document, 'date')::date
    from unnest(p_keys) k,
         lateral (select (p_outputs[k.line]).*) o,
         lateral (select case when k.is_primary then o.document end as document) own;
end
$$;
