-- Sends a Kafka record to review if it was written a whole window after its row's record. Without lag it would have
-- been NEW. With a window of 10 minutes:
--
--     a device reports the same status at 08:00 and at 09:00, and the filter reads both at 10:00
--
-- But the first copy may merely have had an old timestamp, so the ledger cannot tell a new message from a resend.
-- The record's own resends share its item. Under window_clock: record, the user has vouched for the timestamps.
create or replace function dedup_after_window(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    late     record;
    l        dedup_line;
    v_head   integer;
    v_opened dedup_line[]; -- the lines of that head that open an item
    v_own    boolean;      -- a redelivered record has opened an item
    v_known  boolean;      -- an equal record within a window of it has an item, or was delivered
begin
    if not dedup_has_old_original(p_at, p_lines, p_stored, p_verdicts) then
        return p_verdicts;
    end if;

    for late in
        select v.ordinality as nth, v.line, v.head, v.row_first, w.length
        from unnest(p_verdicts) with ordinality v,
             lateral (select dedup_window_start(d.record_time, d.first_seen_at), d.expires_at - d.first_seen_at
                      from dedup_ledger d
                      where v.hit > 0 and d.ctid = p_stored[v.hit].place and d.first_seen_at = v.row_first
                        and d.window_end is null
                      union all
                      select dedup_window_start(p_lines[v.head].record_time, p_at),
                             make_interval(secs => p_lines[v.head].seconds)
                      where v.hit = 0
                      offset 0) w (start, length)
        where v.head is not null and v.matched is null and v.status <> 'NEW'
          and (v.reason is null or v.reason like 'hash.%' or v.reason in ('drift.repeated', 'drift.dropped'))
          and p_lines[v.line].record_clock is not true
          and least(p_lines[v.line].record_time, p_at) - w.start >= w.length
        order by v.head, v.line
    loop
        l := p_lines[late.line];
        continue when l.record_time is null or l.kind is not null or not dedup_producer_id(l.key);
        if late.head is distinct from v_head then
            v_head := late.head;
            v_opened := '{}';
        end if;

        select bool_or((e.topic, e.partition, e.epoch, e."offset") = (l.topic, l.partition, l.epoch, l."offset")),
               bool_or(greatest(s.record_time - l.record_time, l.record_time - s.record_time) < late.length)
        into v_own, v_known
        from dedup_equal_drifts(l.scope, l.key, late.row_first, l.payload, l.mode, l.canonical) e,
             lateral (select s.record_time from dedup_sighting s
                      where s.ctid = e.place and s.seen_at = e.seen_at offset 0) s
        where e.reason in ('drift.after_window', 'correction');

        -- A correction of this chunk is not stored yet.
        v_known := v_known or l.on_drift = 'pass' and exists (
            select from unnest(p_verdicts) c
            where c.head = late.head and c.reason = 'correction' and c.line < late.line
              and coalesce(p_lines[c.line].canonical, p_lines[c.line].payload) = coalesce(l.canonical, l.payload)
              and l.record_time - p_lines[c.line].record_time < late.length);

        v_known := v_known or exists (
            select from unnest(v_opened) o
            where (o.payload = l.payload or o.mode = l.mode and o.canonical = l.canonical)
              and greatest(o.record_time - l.record_time, l.record_time - o.record_time) < late.length);

        p_verdicts[late.nth].status := 'DRIFT';
        if v_known and v_own is not true then
            p_verdicts[late.nth].reason := 'drift.repeated';
        else
            p_verdicts[late.nth].reason := 'drift.after_window';
            v_opened := v_opened || array[l];
        end if;
    end loop;

    return p_verdicts;
end
$$;
