-- Handles redelivered records that were NEW and are now duplicates, because their row was
-- closed. Each gets an event and moves to another hourly count. Returns the verdicts with
-- adds set for them.
create or replace function dedup_demote(p_at timestamptz, p_lines dedup_line[], p_verdicts dedup_verdict[])
returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_hour      constant timestamptz := date_trunc('hour', p_at, 'UTC');
    v_duplicate boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v_index     integer[] := array_fill(0, array[cardinality(p_lines)]); -- per line: its verdict
    v_own       record;
    v           dedup_verdict;
    l           dedup_line;
begin
    for n in 1 .. cardinality(p_verdicts) loop
        v := p_verdicts[n];
        v_duplicate[v.line] := not v.fresh and not v.adds and v.status in ('SEEN', 'DRIFT');
        v_index[v.line] := n;
    end loop;

    for v_own in
        select o.line, min(o.first_seen_at) as first_seen_at
        from dedup_own_rows(p_lines, v_duplicate) o
        group by o.line
    loop
        l := p_lines[v_own.line];
        v := p_verdicts[v_index[l.line]];
        continue when exists (
            select from dedup_event_of(l.scope, l.key, l.payload, l.topic, l.partition, l.epoch, l."offset"));

        p_verdicts[v_index[l.line]].adds := true;
        insert into dedup_sighting (
            seen_at, row_first_seen_at, row_key, matched,
            status, reason, state,
            origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
            scope, key, payload_sha256, source_service, flow, record_time,
            document_kind, envelope, own_number, file_hash, source_name, sent_by, feed)
        values (
            p_at, v.row_first, v.row_key, v.matched,
            v.status, v.reason, case when v.status = 'DRIFT' then 'open' end,
            dedup_gate_kafka(), l.topic, l.partition, l.epoch, l."offset",
            l.scope, l.key, l.payload, l.source, split_part(l.account, ':', 2), l.record_time,
            l.kind, l.envelope, l.number, decode(l.file, 'hex'), l.source_name, l.sent_by, l.feed);

        perform dedup_account(l.account, date_trunc('hour', v_own.first_seen_at, 'UTC'), 'NEW', -1, -l.bytes);
        perform dedup_account(l.account, v_hour, v.status, 1, l.bytes);
        perform dedup_count_outcome(l.account, v_hour, v.status, v.reason, false, 1);
    end loop;

    return p_verdicts;
end
$$;
