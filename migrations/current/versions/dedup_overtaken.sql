-- Says whether a change arrives after a newer version of its document, which it would undo:
--
--     change 1 is written at 10:00 to partition 0, which has a backlog
--     change 2 is written at 10:30 to partition 1, and is delivered first
--
-- It is true if the record is over five minutes older than that of the last delivered version, on another partition.
-- For an API request, the time of the request counts. Missing and future times and imports say nothing.
-- An original may have passed behind its changes, so if that was delivered last, the search goes on.
--
--   p_place  of the document's stored row, if it has one
--   p_last   see dedup_reverts
create or replace function dedup_overtaken(p_lines dedup_line[], v dedup_verdict, p_place tid, p_last integer)
returns boolean
language plpgsql volatile
as $$
declare
    c_skew    constant interval := interval '5 minutes';
    l         constant dedup_line := p_lines[v.line];
    v_key     constant text := coalesce(v.row_key, l.key);
    source    text;
    n         integer; -- the delivered version's line, if it is in this chunk
    delivered record;
begin
    if l.topic is null or (l.record_time > 'epoch' and l.record_time < clock_timestamp() - c_skew) is not true then
        return false;
    end if;

    -- Newest first: the chunk's last version, the last stored version, the first copy.
    foreach source in array array['chunk', 'event', 'row'] loop
        n := case when source = 'chunk' then p_last when source = 'row' and v.hit = 0 then v.head end;

        if n is not null then
            select p_lines[n].record_time, clock_timestamp() as seen_at, p_lines[n].topic, p_lines[n].partition,
                   p_lines[n].kind, dedup_gate_kafka() as gate
            into delivered;
        elsif source = 'chunk' or v.hit = 0 then
            continue;
        elsif source = 'event' then
            select s.record_time, e.seen_at, e.topic, e.partition, s.document_kind as kind, e.gate
            into delivered
            from dedup_last_delivery(l.scope, v_key, v.row_first, coalesce(v.matched, l.key)) x,
                 dedup_equal_drifts(l.scope, v_key, v.row_first, x.payload, null, null) e,
                 lateral (select s.* from dedup_sighting s where s.ctid = e.place and s.seen_at = e.seen_at offset 0) s
            where e.seen_at <= x.at and e.reason is distinct from 'drift.repeated'
            order by e.seen_at desc
            limit 1;
            continue when not found;
        else
            select r.record_time, r.first_seen_at as seen_at, r.origin_topic as topic, r.origin_partition as partition,
                   r.document_kind as kind, r.origin_gate as gate
            into delivered
            from dedup_ledger r
            where r.ctid = p_place and r.first_seen_at = v.row_first;
        end if;

        if delivered.gate = dedup_gate_api() and delivered.seen_at > l.record_time + c_skew then
            return true;
        end if;

        if delivered.record_time > l.record_time + c_skew
           and delivered.record_time < delivered.seen_at + c_skew
           and (delivered.topic, delivered.partition) <> (l.topic, l.partition)
        then
            return true;
        end if;
        exit when (delivered.kind in ('original', 'blanket', 'release')) is not true;
    end loop;

    return false;
end
$$;
