-- Brings the events of redelivered records up to date with dedup_on_drift and with observe mode.
-- For example, a copy becomes the correction if clean has rejected the first, and an observed
-- copy opens a review item if its flow is enforced now. A copy beyond p_keep had no event, and
-- gets one if it is a correction now.
create or replace function dedup_update_drifts(p_at timestamptz, p_lines dedup_line[], p_verdicts dedup_verdict[])
returns void
language plpgsql volatile
as $$
declare
    v_aliases      constant text[] := dedup_aliases(p_lines);
    v_hour         constant timestamptz := date_trunc('hour', p_at, 'UTC');
    v              dedup_verdict;
    l              dedup_line;
    e              record;  -- the record's stored event
    is_observed    boolean;
    mode_changed   boolean; -- the flow has entered or left observe mode
    reason_changed boolean; -- from one that opens no review item
begin
    foreach v in array p_verdicts loop
        continue when v.fresh or v.status = 'NEW';
        l := p_lines[v.line];

        select x.* into e
        from dedup_event_of(coalesce(l.scope, l.account), case when v.status <> 'INVALID' then l.key end,
                              l.payload, l.topic, l.partition, l.epoch, l."offset") x;
        if not found then -- its event was not kept
            continue when v.reason is distinct from 'correction';

            insert into dedup_sighting (
                seen_at, row_first_seen_at, row_key, matched, status, reason,
                origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                scope, key, payload_sha256, source_service, flow, record_time,
                canonical_sha256, hash_mode, aliases,
                document_kind, envelope, own_number, file_hash, source_name, sent_by, feed)
            values (
                p_at, v.row_first, v.row_key, v.matched, v.status, v.reason,
                dedup_gate_kafka(), l.topic, l.partition, l.epoch, l."offset",
                l.scope, l.key, l.payload, l.source, split_part(l.account, ':', 2), l.record_time,
                l.canonical, l.mode, v_aliases[v.line],
                l.kind, l.envelope, l.number, decode(l.file, 'hex'), l.source_name, l.sent_by, l.feed);

            -- The hour in which it was counted as held is unknown.
            perform dedup_count_outcome(l.account, v_hour, 'DRIFT', 'drift.repeated', l.observed, -1);
            perform dedup_count_outcome(l.account, v_hour, 'DRIFT', v.reason, false, 1);
            continue;
        end if;

        is_observed := l.observed and v.reason is distinct from 'correction';
        mode_changed := e.status = v.status and e.reason is distinct from 'output.rejected'
            and (is_observed <> (e.delivered_as is not distinct from 'observed') or is_observed and e.state = 'open');
        reason_changed := v.status = 'DRIFT' and v.reason is distinct from e.reason and not dedup_reviewed(e.reason);

        if mode_changed or v.status = 'DRIFT' then
            e.place := coalesce(e.place, dedup_unpack(l.topic, l.partition, l.epoch, l."offset"));
        end if;

        if mode_changed or reason_changed then -- decide anew whether it has a review item
            update dedup_sighting s
            set reason = v.reason,
                row_first_seen_at = v.row_first, -- setting it lets dedup_review_once decide about the item
                delivered_as = case when is_observed then 'observed' end,
                state = case when v.status = 'SEEN' then null when is_observed then 'released' else 'open' end,
                canonical_sha256 = case when v.status = 'DRIFT' then l.canonical end,
                hash_mode = case when v.status = 'DRIFT' then l.mode end
            where s.ctid = e.place and s.seen_at = e.seen_at;
        elsif v.status = 'DRIFT' and (e.status = 'DRIFT' or v.reason = 'correction') then -- its item stays as it is
            update dedup_sighting s
            set status = v.status,
                reason = v.reason,
                canonical_sha256 = l.canonical,
                hash_mode = l.mode,
                aliases = v_aliases[v.line]
            where s.ctid = e.place and s.seen_at = e.seen_at
              and (s.reason, s.canonical_sha256, s.hash_mode, s.aliases)
                  is distinct from (v.reason, l.canonical, l.mode, v_aliases[v.line]);

            if e.status <> v.status then
                perform dedup_account(l.account, date_trunc('hour', e.seen_at, 'UTC'), v.status, 1, l.bytes);
                perform dedup_account(l.account, date_trunc('hour', e.seen_at, 'UTC'), e.status, -1, -l.bytes);
            end if;
        end if;
    end loop;
end
$$;
