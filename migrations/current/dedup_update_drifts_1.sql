-- Brings the events of redelivered DRIFT records up to date with dedup_on_drift_1. For
-- example, a copy becomes the correction if clean has rejected the first. A copy beyond
-- p_keep had no event, and gets one if it is a correction now.
create or replace function dedup_update_drifts_1(p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[])
returns void
language plpgsql volatile
as $$
declare
    v dedup_verdict_1;
    l dedup_line_1;
    e record;
begin
    foreach v in array p_verdicts loop
        continue when v.fresh or v.status <> 'DRIFT';
        l := p_lines[v.line];
        select s.ctid as place, s.seen_at, s.status, s.reason into e from dedup_sighting s
        where s.scope = l.scope and s.key = l.key
          and (s.origin_offset, s.origin_epoch, s.origin_partition, s.origin_topic) = (l."offset", l.epoch, l.partition, l.topic)
        limit 1;
        if found and v.reason is distinct from e.reason and not dedup_reviewed_1(e.reason) then
            -- Setting row_first_seen_at lets dedup_review_once decide about the item.
            update dedup_sighting s set reason = v.reason, state = 'open', row_first_seen_at = v.row_first, canonical_sha256 = l.canonical, hash_mode = l.mode
            where s.ctid = e.place and s.seen_at = e.seen_at;
        elsif found and (e.status = 'DRIFT' or v.reason = 'correction') then
            update dedup_sighting s set status = v.status, reason = v.reason, canonical_sha256 = l.canonical, hash_mode = l.mode
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (s.reason, s.canonical_sha256, s.hash_mode) is distinct from (v.reason, l.canonical, l.mode);
        elsif not found and v.reason = 'correction' then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, reason,
                                        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                        scope, key, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode)
            values (p_at, v.row_first, v.row_key, v.matched, v.status, v.reason, 1, l.topic, l.partition, l.epoch, l."offset",
                    l.scope, l.key, l.payload, l.source, split_part(l.account, ':', 2), nullif(p_times[v.line], '-infinity'), l.canonical, l.mode);
        end if;
    end loop;
end
$$;
