-- Stores an imported version or resend as an event, and counts it on its row. A resend needs an event only if its
-- bytes are new, because they would otherwise be a change back after the next version.
--
--   p_aliases  the line's, separated by spaces
create or replace function dedup_import_event(
    l dedup_line, v dedup_verdict, p_aliases text, p_is_version boolean
) returns void
language plpgsql volatile
as $$
declare
    v_key        constant text := coalesce(v.row_key, l.key);
    v_at         constant timestamptz := greatest(l.record_time, v.row_first); -- readers expect no event before its row
    is_drift     constant boolean := v.status = 'DRIFT';
    precedes_row boolean;
    v_stored    record;
    v_row        dedup_ledger;
begin
    if not p_is_version and exists (
        select from dedup_payload_events(l.payload, '-infinity') s
        where (s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at) = (l.scope, v_key, v.row_first))
    then
        return;
    end if;

    -- Look for versions at or after this time, so that the event sorts behind one with the same time.
    -- A document can have thousands of resends, which are not read.
    select max(s.origin_offset) filter (where s.seen_at = v_at) as "offset", count(*) > 0 as versions
    into v_stored
    from (select s.* from dedup_sighting s -- by the index dedup_sighting_version
          where coalesce(s.row_key, s.key) || ' ' || s.scope = v_key || ' ' || l.scope and s.reason = 'correction'
            and (s.seen_at > v_at or s.seen_at = v_at)
          offset 0) s
    where s.row_first_seen_at = v.row_first;

    -- One folder had an order's change, and this one has the earlier order. The row's own payload
    -- becomes the version after it, because that is the one that the consumer has.
    precedes_row := p_is_version and l.record_time < v.row_first and v_stored.versions is not true;

    update dedup_ledger d
    set retry_count = d.retry_count + 1 + precedes_row::integer,
        drift_count = d.drift_count + is_drift::integer + precedes_row::integer,
        last_seen_at = greatest(d.last_seen_at, v_at)
    where d.h = dedup_digest(l.scope, v_key) and d.first_seen_at = v.row_first and d.scope = l.scope and d.key = v_key
    returning d.* into v_row;

    insert into dedup_sighting (
        seen_at, row_first_seen_at, row_key, matched, status, reason, retry_number,
        origin_gate, origin_offset, origin_client, origin_attempt,
        scope, key, flow, record_time, payload_sha256,
        canonical_sha256, hash_mode,
        aliases,
        document_kind, envelope, own_number, file_hash, source_name, accounts_hash)
    select
        v_at, v.row_first, v.row_key, v.matched, v.status, v.reason, v_row.retry_count - precedes_row::integer,
        dedup_gate_import(), greatest(l."offset", v_stored."offset" + 1), l.client, l.attempt,
        l.scope, l.key, split_part(l.account, ':', 2), l.record_time, l.payload,
        case when is_drift then l.canonical end, case when is_drift then l.mode end,
        case when is_drift then p_aliases end,
        l.kind, l.envelope, l.number, decode(l.file, 'hex'), l.source_name, l.accounts_hash
    union all
    select
        v_at + interval '1 microsecond', v.row_first, null, null, 'DRIFT', 'correction', v_row.retry_count,
        dedup_gate_import(), v_row.origin_offset, v_row.origin_client, v_row.origin_attempt,
        l.scope, v_key, v_row.flow, v_row.record_time, v_row.payload_sha256,
        v_row.canonical_sha256, v_row.hash_mode,
        v.matched,
        v_row.document_kind, v_row.envelope, null, v_row.file_hash, v_row.source_name, v_row.accounts_hash
    where precedes_row; -- the row's own payload, as the next version
end
$$;
