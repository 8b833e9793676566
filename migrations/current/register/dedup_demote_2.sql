-- Handles redelivered records that were NEW and are now duplicates, because their row was
-- closed. Each gets an event and moves to another hourly count. Returns the verdicts with
-- adds set for them.
create or replace function dedup_demote_2(
    p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[]
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
declare
    v_duplicate boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v_index     integer[] := array_fill(0, array[cardinality(p_lines)]); -- per line: its verdict
    x           record;
begin
    for x in select v.line, v.ordinality from unnest(p_verdicts) with ordinality v where not v.fresh and not v.adds and v.status in ('SEEN', 'DRIFT') loop
        v_duplicate[x.line] := true;
        v_index[x.line] := x.ordinality;
    end loop;
    for x in
        select v.*, l.topic, l.partition, l.epoch, l."offset", l.scope, l.key, l.payload, l.source, l.account, l.bytes, own.first_seen_at
        from (select o.line, min(o.first_seen_at) as first_seen_at
              from dedup_own_rows_1(p_lines, v_duplicate) o group by o.line) own,
             lateral (select (p_verdicts[v_index[own.line]]).*) v,
             lateral (select (p_lines[own.line]).*) l
    loop
        continue when exists (select from dedup_event_of_1(x.scope, x.key, x.payload, x.topic, x.partition, x.epoch, x."offset"));
        p_verdicts[v_index[x.line]].adds := true;
        insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, state, reason,
                                    origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                    scope, key, payload_sha256, source_service, flow, record_time, document_kind, envelope, own_number, file_hash, source_name)
        values (p_at, x.row_first, x.row_key, x.matched, x.status, case when x.status = 'DRIFT' then 'open' end, x.reason,
                dedup_gate_kafka_1(), x.topic, x.partition, x.epoch, x."offset", x.scope, x.key, x.payload, x.source, split_part(x.account, ':', 2),
                nullif(p_times[x.line], '-infinity'), dedup_document_1(p_lines[x.line].reason, 'kind'), dedup_document_1(p_lines[x.line].reason, 'envelope'), dedup_document_1(p_lines[x.line].reason, 'number'), decode(dedup_document_1(p_lines[x.line].reason, 'file'), 'hex'), dedup_document_1(p_lines[x.line].reason, 'name'));
        perform dedup_account_1(x.account, date_trunc('hour', x.first_seen_at, 'UTC'), 'NEW', -1, -x.bytes);
        perform dedup_account_1(x.account, date_trunc('hour', p_at, 'UTC'), x.status, 1, x.bytes);
        perform dedup_count_outcome_1(x.account, date_trunc('hour', p_at, 'UTC'), x.status, x.reason, false, 1);
    end loop;
    return p_verdicts;
end
$$;
