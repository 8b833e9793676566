-- Inserts a row for each key of the records that matched nothing. Their duplicates in the
-- same chunk are already in the counters. For p_firsts and p_ends, see dedup_record_windows.
--
-- On the records' clock a row expires with its window, so that every reader of expires_at
-- follows that clock too. A row from a backlog has expired a microsecond after it is inserted.
create or replace function dedup_insert_rows(
    p_gate smallint, p_at timestamptz, p_firsts timestamptz[], p_ends timestamptz[],
    p_lines dedup_line[], p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    v       dedup_verdict;
    v_new   boolean[] := array_fill(true, array[cardinality(p_lines)]);
    v_retry bigint[] := array_fill(0::bigint, array[cardinality(p_lines)]);
    v_drift bigint[] := v_retry;
    n       integer;
begin
    foreach v in array p_verdicts loop
        v_new[v.line] := false;
        if v.hit = 0 and v.adds then
            v_retry[v.head] := v_retry[v.head] + 1;
            v_drift[v.head] := v_drift[v.head] + (v.status = 'DRIFT')::integer;
        end if;
    end loop;

    if p_lines[cardinality(p_lines)].alias_of is not null then
        foreach n in array dedup_taken_aliases(p_lines, v_new) loop
            p_lines[n].head := null;
        end loop;
    end if;

    insert into dedup_ledger (
        h, scope, key, alias_of,
        first_seen_at, last_seen_at, window_end,
        expires_at,
        retry_count, drift_count,
        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
        payload_sha256, canonical_sha256, hash_mode, source_service, flow, record_time,
        document_kind, envelope, file_hash, source_name, accounts_hash, sent_by, feed, document_date)
    select
        l.h, l.scope, l.key, l.alias_of,
        w.first, w.first, w.ends,
        case when w.ends is null then w.first + make_interval(secs => l.seconds)
             else greatest(w.ends, w.first + interval '1 microsecond') end,
        v_retry[l.nth], v_drift[l.nth],
        p_gate, l.topic, l.partition, l.epoch, l."offset", l.client, l.attempt,
        l.payload, l.canonical, l.mode, l.source, split_part(l.account, ':', 2), l.record_time,
        l.kind, l.envelope, decode(l.file, 'hex'), l.source_name, l.accounts_hash, l.sent_by, l.feed,
        l.dated::date
    from unnest(p_lines) l,
         lateral (select coalesce(p_firsts[l.line], p_at) as first, nullif(p_ends[l.line], '-infinity') as ends) w
    where v_new[l.line] and l.head is not null;
end
$$;
