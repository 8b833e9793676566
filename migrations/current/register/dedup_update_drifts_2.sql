-- Brings the events of redelivered records up to date with dedup_on_drift_4 and with observe mode.
-- For example, a copy becomes the correction if clean has rejected the first, and an observed
-- copy opens a review item if its flow is enforced now. A copy beyond p_keep had no event, and
-- gets one if it is a correction now.
create or replace function dedup_update_drifts_2(
    p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[], p_verdicts dedup_verdict_1[], p_observed boolean[]
) returns void
language plpgsql volatile
as $$
declare
    v_keys     constant text[] := dedup_aliases_1(p_lines);
    v          dedup_verdict_1;
    l          dedup_line_1;
    e          record;
    v_observed boolean;
begin
    foreach v in array p_verdicts loop
        continue when v.fresh or v.status = 'NEW';
        l := p_lines[v.line];
        v_observed := p_observed[v.line] is true and v.reason is distinct from 'correction';
        select x.* into e from dedup_event_of_1(
            coalesce(l.scope, l.account), case when v.status <> 'INVALID' then l.key end, l.payload, l.topic, l.partition, l.epoch, l."offset") x;
        if not found then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, reason,
                                        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                                        scope, key, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode, aliases,
                                        document_kind, envelope, own_number, file_hash, source_name)
            select p_at, v.row_first, v.row_key, v.matched, v.status, v.reason, dedup_gate_kafka_1(), l.topic, l.partition, l.epoch, l."offset",
                   l.scope, l.key, l.payload, l.source, split_part(l.account, ':', 2), nullif(p_times[v.line], '-infinity'), l.canonical, l.mode, v_keys[v.line],
                   dedup_document_1(l.reason, 'kind'), dedup_document_1(l.reason, 'envelope'), dedup_document_1(l.reason, 'number'), decode(dedup_document_1(l.reason, 'file'), 'hex'), dedup_document_1(l.reason, 'name')
            where v.reason = 'correction';
            if found then -- the hour in which it was counted as held is unknown
                perform dedup_count_outcome_1(l.account, date_trunc('hour', p_at, 'UTC'), 'DRIFT', 'drift.repeated', p_observed[v.line], -1);
                perform dedup_count_outcome_1(l.account, date_trunc('hour', p_at, 'UTC'), 'DRIFT', v.reason, false, 1);
            end if;
            continue;
        end if;
        if e.status = v.status and e.reason is distinct from 'output.rejected'
           and (v_observed <> (e.delivered_as is not distinct from 'observed') or v_observed and e.state = 'open')
           or v.status = 'DRIFT' and v.reason is distinct from e.reason and not dedup_reviewed_1(e.reason) then
            -- Setting row_first_seen_at lets dedup_review_once decide about the item.
            update dedup_sighting s
            set reason = v.reason, row_first_seen_at = v.row_first, delivered_as = case when v_observed then 'observed' end,
                state = case when v.status = 'SEEN' then null when v_observed then 'released' else 'open' end,
                canonical_sha256 = case when v.status = 'DRIFT' then l.canonical end, hash_mode = case when v.status = 'DRIFT' then l.mode end
            where s.ctid = e.place and s.seen_at = e.seen_at;
        elsif v.status = 'DRIFT' and (e.status = 'DRIFT' or v.reason = 'correction') then
            update dedup_sighting s set status = v.status, reason = v.reason, canonical_sha256 = l.canonical, hash_mode = l.mode, aliases = v_keys[v.line]
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (s.reason, s.canonical_sha256, s.hash_mode, s.aliases) is distinct from (v.reason, l.canonical, l.mode, v_keys[v.line]);
            if e.status <> v.status then
                perform dedup_account_1(l.account, date_trunc('hour', e.seen_at, 'UTC'), v.status, 1, l.bytes);
                perform dedup_account_1(l.account, date_trunc('hour', e.seen_at, 'UTC'), e.status, -1, -l.bytes);
            end if;
        end if;
    end loop;
end
$$;
