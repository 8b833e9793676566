-- A step of dedup_learn_7: restores the rows of a NEW output, one for each key. Another record
-- loses only the conflicting key and keeps its others. Returns false if the ledger has the rows.
--
--   p_retries, p_drifts  its duplicates that were recovered before it
create or replace function dedup_learn_rows_2(
    p_now timestamptz, p_output dedup_output_1, p_retries bigint, p_drifts bigint, p_document text
) returns boolean
language plpgsql volatile
as $$
declare
    o           alias for p_output;
    keys        constant text[] := o.aliases || o.key;
    digests     constant bigint[] := o.alias_h || o.h;
    is_primary  boolean;
    reopened_at timestamptz;
begin
    if exists (select from (select d.* from dedup_ledger d where d.h + 0 = o.h and d.window_end = o.window_end
                            union all
                            select d.* from dedup_ledger d
                            where d.h = o.h and (o.window_end is null or dedup_untimed_1(o.scope, o.first_seen_at))
                            offset 0) d
               where d.key = o.key and d.scope = o.scope
                 and d.origin_offset = o."offset" and d.origin_epoch = o.epoch
                 and d.origin_partition = o.partition and d.origin_topic = o.topic) then
        return false;
    end if;

    -- A reopened row comes back closed, so it takes no key from the copy that followed it.
    select min(a.at) into reopened_at from dedup_action a
    where a.scope = o.scope and a.key = o.key and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
      and (a.detail->>'firstSeenAt')::timestamptz = o.first_seen_at;

    if to_regclass('public.dedup_ledger' || to_char(o.first_seen_at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_month_1(o.first_seen_at);
    end if;

    for n in 1 .. cardinality(keys) loop
        is_primary := n = cardinality(keys);
        if reopened_at is null then
            perform dedup_displace_1(
                p_now, o.scope, digests[n], keys[n], o.first_seen_at, o.expires_at, o.record_time, o.window_end);
        end if;

        insert into dedup_ledger (
            h, scope, key, alias_of,
            first_seen_at, expires_at, record_time, window_end,
            origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
            payload_sha256, canonical_sha256, hash_mode, source_service, flow,
            closed_at, closed_by,
            last_seen_at,
            retry_count, drift_count,
            document_kind,
            envelope,
            file_hash,
            source_name,
            sent_by,
            feed)
        values (
            digests[n], o.scope, keys[n], case when not is_primary then o.key end,
            o.first_seen_at, o.expires_at, o.record_time, o.window_end,
            dedup_gate_kafka_1(), o.topic, o.partition, o.epoch, o."offset",
            o.payload, o.canonical, coalesce(o.mode, 'raw'), o.source, split_part(o.account, ':', 2),
            reopened_at, case when reopened_at is not null then 'reopened' end,
            case when is_primary and p_retries > 0 then p_now else o.first_seen_at end,
            case when is_primary then p_retries else 0 end, case when is_primary then p_drifts else 0 end,
            dedup_document_1(p_document, 'kind'),
            case when is_primary then dedup_document_1(p_document, 'envelope') end,
            case when is_primary then decode(dedup_document_1(p_document, 'file'), 'hex') end,
            case when is_primary then dedup_document_1(p_document, 'name') end,
            case when is_primary then dedup_document_1(p_document, 'sender') end,
            case when is_primary then dedup_document_1(p_document, 'feed') end);
    end loop;

    return true;
end
$$;
