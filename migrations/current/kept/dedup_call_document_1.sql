-- Entry point of releases up to 0.8.0. It cannot call dedup_call_document_2, which also counts copies.
--
-- dedup_call_plain_1 for one new document with one key. The scope may have any ingress, and keeps it.
-- A row with the same digest may be the document with or without its issuer, and is left to dedup_call_6.
--
--   p_kind, p_envelope  as in dedup_line_2. The envelope may end in '|name'
create or replace function dedup_call_document_1(
    p_scope text, p_account text, p_bytes bigint, p_h bigint, p_key text, p_window integer,
    p_payload bytea, p_canonical bytea, p_mode text, p_source text, p_client text, p_attempt text, p_named boolean,
    p_kind text, p_envelope text
) returns timestamptz
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    c_kept   constant interval := interval '14 days';
    v_window integer;
    v_from   timestamptz;
    v_at     timestamptz;
begin
    perform dedup_caller_1(array[p_scope], '{both}');
    select s.max_window into v_window from dedup_scope s
    where s.scope = p_scope and s.max_window >= p_window and s.ledger_until is null
    for no key update /* the scope lock */;
    v_at := clock_timestamp();
    if not found or current_setting('transaction_isolation') <> 'read committed'
       or to_regclass('public.dedup_ledger' || to_char(v_at at time zone 'UTC', '_YYYY_MM')) is null then
        return null;
    end if;
    v_from := v_at - greatest(make_interval(secs => v_window), c_kept) - interval '1 hour';
    if cardinality(dedup_candidates_1(array[p_scope], array[p_key], array[p_h], v_from, 'infinity')) > 0
       or (p_named and exists (select from dedup_sighting d
                               where d.scope = p_scope and d.key = p_key and d.seen_at >= v_at - c_kept)) then
        return null;
    end if;

    insert into dedup_ledger (
        h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_gate,
        scope, key, payload_sha256, canonical_sha256,
        hash_mode, source_service, flow, origin_client, origin_attempt, document_kind,
        envelope, source_name)
    values (p_h, v_at, v_at, v_at + make_interval(secs => p_window), 1, dedup_gate_api_1(),
            p_scope, p_key, p_payload, p_canonical,
            coalesce(p_mode, 'raw'), p_source, split_part(p_account, ':', 2), p_client, p_attempt, p_kind,
            nullif(split_part(p_envelope, '|', 1), ''), nullif(split_part(p_envelope, '|', 2), ''));
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    values (p_account, date_trunc('hour', v_at, 'UTC'), 'NEW', 1, p_bytes, 0, 0, 0, 1)
    on conflict (scope, hour, status) do update
    set count = d.count + excluded.count, bytes = d.bytes + excluded.bytes, requests = d.requests + 1;
    return v_at;
end
$$;
