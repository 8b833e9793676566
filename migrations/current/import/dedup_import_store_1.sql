-- A step of dedup_import_documents_1: stores the first copies as rows, and p_events as events.
-- A resend needs one if its bytes are new, or they would be a change back after the next version.
create or replace function dedup_import_store_1(
    p_lines dedup_line_1[], p_times timestamptz[], p_states smallint[], p_verdicts dedup_verdict_1[], p_events dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    v_aliases constant text[] := dedup_aliases_1(p_lines);
    v         dedup_verdict_1;
    l         dedup_line_1;
    v_key     text;
    v_at      timestamptz;
    v_earlier record;
    v_row     dedup_ledger;
    v_again   boolean;
begin
    perform dedup_month_1(m.month at time zone 'UTC')
    from (select distinct date_trunc('month', p_times[i] at time zone 'UTC') as month from generate_subscripts(p_times, 1) i
          where p_states[i] = 1 or i in (select e.line from unnest(p_events) e)) m
    where to_regclass('public.dedup_ledger' || to_char(m.month, '_YYYY_MM')) is null;
    for n in 1 .. cardinality(p_verdicts) loop -- only events are counted, so that a repeated import adds nothing
        p_verdicts[n].adds := false;
    end loop;
    perform dedup_insert_rows_3(dedup_gate_import_1(), null, p_times, null, p_lines, p_times, p_verdicts);

    -- After a restore, recovery has brought back the live copies of these rows. The rows must
    -- count them, because dedup_on_drift_4 looks for a change back only after a DRIFT.
    if exists (select from dedup_sighting s where s.row_first_seen_at at time zone 'UTC'
               between (p_times[1] at time zone 'UTC') and (p_times[cardinality(p_times)] at time zone 'UTC')) then
        for v_earlier in
            select p_lines[c.line].scope, p_lines[c.line].key, p_times[c.line] as first, c.retries, c.drifts
            from (select array_agg(case when p_states[x.nth] = 1 then 'NEW' else '' end) as statuses, array_agg(x.scope) as scopes,
                         array_agg(x.key) filter (where x.alias_of is null) as keys,
                         array_agg(x.line) filter (where x.alias_of is not null) as lines, array_agg(x.key) filter (where x.alias_of is not null) as aliases
                  from unnest(p_lines) x) a,
                 dedup_early_duplicates_1(a.statuses, a.scopes, a.keys, p_times, a.lines, a.aliases) e,
                 unnest(e.retries, e.drifts) with ordinality c (retries, drifts, line)
            where c.retries > 0
        loop
            update dedup_ledger d set retry_count = v_earlier.retries, drift_count = v_earlier.drifts
            where d.h = dedup_digest_1(v_earlier.scope, v_earlier.key) and d.first_seen_at = v_earlier.first and d.scope = v_earlier.scope and d.key = v_earlier.key;
        end loop;
    end if;

    foreach v in array p_events loop
        l := p_lines[v.line];
        v_key := coalesce(v.row_key, l.key);
        v_at := greatest(p_times[v.line], v.row_first); -- readers expect no event before its row
        select bool_or((e.event).payload_sha256 = l.payload) as same_bytes, max(e.origin_offset) filter (where e.seen_at = v_at) as "offset",
               bool_or(e.reason = 'correction') as versions
        into v_earlier from dedup_row_events_1(l.scope, v_key, v.row_first) e;
        continue when p_states[v.line] = 2 and v_earlier.same_bytes;

        -- One folder had an order's change, and this one has the earlier order. The row's own payload
        -- becomes the version after it, because that is the one that the consumer has.
        v_again := p_states[v.line] = 7 and p_times[v.line] < v.row_first and v_earlier.versions is not true;
        update dedup_ledger d
        set retry_count = d.retry_count + 1 + v_again::integer, drift_count = d.drift_count + (v.status = 'DRIFT')::integer + v_again::integer,
            last_seen_at = greatest(d.last_seen_at, v_at)
        where d.h = dedup_digest_1(l.scope, v_key) and d.first_seen_at = v.row_first and d.scope = l.scope and d.key = v_key
        returning d.* into v_row;
        insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, status, reason, retry_number,
                                    origin_gate, origin_offset, origin_client, origin_attempt, scope, key, flow, record_time, payload_sha256,
                                    canonical_sha256, hash_mode, aliases, document_kind, envelope, own_number, file_hash)
        select v_at, v.row_first, v.row_key, v.matched, v.status, v.reason, v_row.retry_count - v_again::integer,
               dedup_gate_import_1(), greatest(l."offset", v_earlier."offset" + 1), l.client, l.attempt, l.scope, l.key, split_part(l.account, ':', 2), p_times[v.line], l.payload,
               case when v.status = 'DRIFT' then l.canonical end, case when v.status = 'DRIFT' then l.mode end, case when v.status = 'DRIFT' then v_aliases[v.line] end,
               dedup_document_1(l.reason, 'kind'), dedup_document_1(l.reason, 'envelope'), dedup_document_1(l.reason, 'number'), decode(dedup_document_1(l.reason, 'file'), 'hex')
        union all
        select v_at + interval '1 microsecond', v.row_first, null, null, 'DRIFT', 'correction', v_row.retry_count,
               dedup_gate_import_1(), v_row.origin_offset, v_row.origin_client, v_row.origin_attempt, l.scope, v_key, v_row.flow, v_row.record_time, v_row.payload_sha256,
               v_row.canonical_sha256, v_row.hash_mode, v.matched, v_row.document_kind, v_row.envelope, null, v_row.file_hash
        where v_again;
    end loop;
end
$$;
