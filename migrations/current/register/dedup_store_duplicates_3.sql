-- Adds duplicates to the counters of stored rows, and inserts the events of duplicates and
-- INVALID records. A row keeps p_keep events, and after that one per DRIFT payload that
-- needs review or goes to clean.
--
--   p_observed  see dedup_register_7. An observed DRIFT or INVALID record needs no review, so its
--               event is closed from the start.
create or replace function dedup_store_duplicates_3(
    p_gate smallint, p_keep integer, p_at timestamptz, p_lines dedup_line_1[], p_times timestamptz[],
    p_stored dedup_row_1[], p_verdicts dedup_verdict_1[], p_observed boolean[]
) returns void
language plpgsql volatile
as $$
declare
    v_from   timestamptz;
    v_to     timestamptz;
    v_drifts boolean;
    v_full   record;
    v_review integer[];
    v_keys   text[];
begin
    select min(v.row_first), max(v.row_first), bool_or(v.status = 'DRIFT')
    into v_from, v_to, v_drifts from unnest(p_verdicts) v where v.adds;

    -- By ctid: nobody updates these rows without the scope lock. The range prunes months.
    update dedup_ledger d
    set retry_count = d.retry_count + x.retries, drift_count = d.drift_count + x.drifts, last_seen_at = p_at
    from (select p_stored[v.hit].place, min(v.row_first) as row_first, count(*) as retries, count(*) filter (where v.status = 'DRIFT') as drifts
          from unnest(p_verdicts) v where v.hit > 0 and v.adds group by v.hit) x
    where d.ctid = x.place and d.first_seen_at = x.row_first and d.first_seen_at between v_from and v_to;

    if v_drifts then
        v_keys := dedup_aliases_1(p_lines);
        for v_full in
            select v.head, v.row_first, coalesce(p_stored[v.hit].key, p_lines[v.head].key) as key
            from unnest(p_verdicts) v where v.adds group by v.head, v.hit, v.row_first
            having bool_or(v.status = 'DRIFT' and dedup_reviewed_1(v.reason)) and count(*) + coalesce(p_stored[v.hit].retry_count, 0) > p_keep
        loop
            v_review := v_review || array(
                select min(v.line) from unnest(p_verdicts) v
                where v.head = v_full.head and v.fresh and v.status = 'DRIFT' and dedup_reviewed_1(v.reason)
                  and not exists (select from dedup_equal_drifts_2(p_lines[v.line].scope, v_full.key, v_full.row_first, p_lines[v.line].payload, null, null) e
                                  where dedup_reviewed_1(e.reason) offset 0)
                group by p_lines[v.line].payload);
        end loop;
    end if;

    -- The ordinal includes the events that this chunk moved to the row.
    insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, state, reason,
                                origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
                                scope, key, payload_sha256, source_service, flow, record_time, canonical_sha256, hash_mode, retry_number,
                                aliases, delivered_as, document_kind, envelope, own_number, file_hash, source_name, sender)
    select p_at, v.row_first, v.row_key, v.matched, v.status, case when v.status = 'SEEN' then null when v.observed then 'released' else 'open' end, v.reason,
           p_gate, l.topic, l.partition, l.epoch, l."offset", l.client, l.attempt,
           coalesce(l.scope, l.account), l.key, l.payload, l.source, split_part(l.account, ':', 2), nullif(p_times[v.line], '-infinity'),
           case when v.status = 'DRIFT' then l.canonical end, case when v.status = 'DRIFT' then l.mode end,
           case when v.adds then v.ordinal + coalesce(p_stored[v.hit].retry_count, 0) end,
           case when v.status = 'DRIFT' then v_keys[v.line] end, case when v.observed then 'observed' end,
           dedup_document_1(l.reason, 'kind'), dedup_document_1(l.reason, 'envelope'), dedup_document_1(l.reason, 'number'), decode(dedup_document_1(l.reason, 'file'), 'hex'), dedup_document_1(l.reason, 'name'),
           -- A line without a key has its sender in place of a canonical hash.
           case when l.key is null and l.mode = 'raw' then encode(l.canonical, 'escape') end
    from (select x.*, p_observed[x.line] and x.reason is distinct from 'correction' as observed,
                 row_number() over (partition by x.head order by x.line rows unbounded preceding) as ordinal
          from unnest(p_verdicts) x where x.adds or x.status = 'INVALID') v,
         lateral (select (p_lines[v.line]).*) l
    where v.fresh and (v.ordinal + coalesce(p_stored[v.hit].retry_count, 0) <= p_keep or v.status = 'INVALID'
                       or v.reason in ('correction', 'drift.reverted', 'drift.rejected') or v.line = any(v_review)
                       or v.observed and v.status = 'DRIFT' and v.reason is distinct from 'drift.repeated');
end
$$;
