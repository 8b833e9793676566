-- Adds duplicates to the counters of stored rows, and inserts the events of duplicates and
-- INVALID records. A row keeps p_keep events, and after that one per DRIFT payload that
-- needs review or goes to clean, and one for each file that an answer holds.
--
-- An observed DRIFT or INVALID record needs no review, so its event is closed from the start.
create or replace function dedup_store_duplicates(
    p_gate smallint, p_keep integer, p_at timestamptz, p_lines dedup_line[],
    p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    v_from    timestamptz;
    v_to      timestamptz;
    v_drifts  boolean;
    v_full    record;    -- a row with more than p_keep duplicates
    v_review  integer[]; -- the lines that bring such a row a new payload for review
    v_aliases text[];
    verdict   dedup_verdict;
    v_counts  bigint[] := array_fill(null::bigint, array[cardinality(p_lines)]); -- per head: its row's duplicates
    v_ordinal bigint[] := v_counts;  -- per line: which of them it is
    v_resends integer[] := array_fill(null::integer, array[cardinality(p_lines)]);
    v_packed  integer[] := '{}';     -- the lines whose events are in packs
begin
    select min(v.row_first), max(v.row_first), bool_or(v.status = 'DRIFT')
    into v_from, v_to, v_drifts
    from unnest(p_verdicts) v
    where v.adds;

    -- 1. Raise the counters. The ctids are still valid, because nobody updates these rows without the scope lock.
    -- The range prunes months.
    update dedup_ledger d
    set retry_count = d.retry_count + x.retries,
        drift_count = d.drift_count + x.drifts,
        last_seen_at = p_at
    from (select p_stored[v.hit].place, min(v.row_first) as row_first,
                 count(*) as retries, count(*) filter (where v.status = 'DRIFT') as drifts
          from unnest(p_verdicts) v
          where v.hit > 0 and v.adds
          group by v.hit) x
    where d.ctid = x.place and d.first_seen_at = x.row_first and d.first_seen_at between v_from and v_to;

    -- 2. Where a row is beyond p_keep events, find the first line of each payload that has not been reviewed yet.
    if v_drifts then
        v_aliases := dedup_aliases(p_lines);

        for v_full in
            select v.head, v.row_first, coalesce(p_stored[v.hit].key, p_lines[v.head].key) as key
            from unnest(p_verdicts) v
            where v.adds
            group by v.head, v.hit, v.row_first
            having bool_or(v.status = 'DRIFT' and dedup_reviewed(v.reason) and not dedup_own_item(v.reason))
               and count(*) + coalesce(p_stored[v.hit].retry_count, 0) > p_keep
        loop
            v_review := v_review || array(
                select min(v.line) from unnest(p_verdicts) v
                where v.head = v_full.head and v.fresh and v.status = 'DRIFT' and dedup_reviewed(v.reason)
                  and not exists (
                      select from dedup_equal_drifts(
                          p_lines[v.line].scope, v_full.key, v_full.row_first, p_lines[v.line].payload, null, null) e
                      where dedup_reviewed(e.reason)
                      offset 0)
                group by p_lines[v.line].payload);
        end loop;
    end if;

    -- 3. Number the duplicates, with the events that this chunk moved to the row.
    for i in 1 .. cardinality(p_verdicts) loop
        verdict := p_verdicts[i];
        continue when not verdict.adds;
        v_counts[verdict.head] := coalesce(v_counts[verdict.head], p_stored[verdict.hit].retry_count, 0) + 1;
        v_ordinal[verdict.line] := v_counts[verdict.head];
        if verdict.status = 'SEEN' and verdict.fresh and v_ordinal[verdict.line] <= p_keep
           and num_nonnulls(verdict.reason, verdict.matched, verdict.row_key) = 0 then
            v_resends[verdict.line] := i;
        end if;
    end loop;

    -- 4. Store the events, in packs or else in rows.
    if p_gate = dedup_gate_kafka() and cardinality(p_verdicts) >= dedup_least_packed() then
        v_packed := dedup_pack_resends(p_at, p_lines, p_stored, p_verdicts, v_resends, v_ordinal);
    end if;
    if cardinality(v_packed) = cardinality(p_verdicts) then
        return;
    end if;

    with numbered as (
        select x.*, v_ordinal[x.line] as ordinal,
               p_lines[x.line].observed and x.reason is distinct from 'correction' as observed
        from unnest(p_verdicts) x
        where (x.adds or x.status = 'INVALID' or x.reason = 'feed.repeats') and x.line not in (select unnest(v_packed))
    )
    insert into dedup_sighting (
        seen_at, row_first_seen_at, row_key, matched, status, reason,
        state,
        delivered_as, retry_number,
        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
        scope, key, payload_sha256, source_service, flow, record_time,
        canonical_sha256, hash_mode,
        aliases,
        document_kind, envelope, own_number, file_hash, source_name, sender, sent_by, feed)
    select
        p_at, v.row_first, v.row_key, v.matched, v.status, v.reason,
        case when v.status = 'SEEN' then null when v.observed then 'released' else 'open' end,
        case when v.observed then 'observed' end, v.ordinal,
        p_gate, l.topic, l.partition, l.epoch, l."offset", l.client, l.attempt,
        coalesce(l.scope, l.account), l.key, l.payload, l.source, split_part(l.account, ':', 2), l.record_time,
        case when v.status = 'DRIFT' then l.canonical end, case when v.status = 'DRIFT' then l.mode end,
        case when v.status = 'DRIFT' then v_aliases[v.line] end,
        l.kind, l.envelope, l.number, decode(l.file, 'hex'), l.source_name, l.sender, l.sent_by, l.feed
    from numbered v, lateral (select (p_lines[v.line]).*) l
    where v.fresh
      and (v.ordinal <= p_keep
           or v.status = 'INVALID'
           or v.reason in ('correction', 'feed.repeats') or dedup_own_item(v.reason)
           or v.line = any(v_review)
           or v.observed and v.status = 'DRIFT' and v.reason is distinct from 'drift.repeated');
end
$$;
