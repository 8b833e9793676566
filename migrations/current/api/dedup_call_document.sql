-- Registers one API document, if it is new or an equal copy that needs no decision. That saves the
-- steps of dedup_register that search and pair many lines. The scope may have any ingress, and keeps it.
-- A file without a number must not come here: its transport ID or the answer for its feed may decide.
--
--   p_keep, p_lines  as in dedup_register, with one record. An invoice may have its other name as an alias.
--   p_named          the client may retry with this attempt ID
--
--   at               the registration time. If it is null, nothing was written, and the caller uses dedup_call
--   stored           null for a new document; for a copy, its row as it was before
create or replace function dedup_call_document(
    p_keep integer, p_lines dedup_line[], p_named boolean, out at timestamptz, out stored dedup_row[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    c_kept   constant interval := interval '14 days'; -- as in dedup_retries
    l        constant dedup_line := p_lines[1];
    name     constant dedup_line := p_lines[2]; -- null without an alias
    v_gate   constant smallint := dedup_caller(array[l.scope], '{both}');
    v_window integer;
    v_at     timestamptz;
    v_from   timestamptz;
    is_new   boolean := true;
    v_event  record;
begin
    if l.peers is not null and not dedup_is_shared(l.scope) then -- see dedup_match_neighbors
        perform dedup_lock_scopes(dedup_gate_any(), array_agg(x.scope order by x.scope), null, array_agg(0))
        from (values (l.scope), (split_part(l.scope, ':', 1) || ':_documents')) x (scope);
    end if;

    select s.max_window into v_window from dedup_scope s
    where s.scope = l.scope and s.max_window >= l.seconds and s.ledger_until is null
    for no key update /* the scope lock */;
    v_at := clock_timestamp();
    if not found or current_setting('transaction_isolation') <> 'read committed'
       or to_regclass('public.dedup_ledger' || to_char(v_at at time zone 'UTC', '_YYYY_MM')) is null then
        return;
    end if;

    if p_named then
        for v_event in
            select s.origin_client, s.origin_attempt from dedup_sighting s
            where s.scope = l.scope and s.key = l.key and s.seen_at >= v_at - c_kept
        loop
            if v_event.origin_client = l.client and v_event.origin_attempt = l.attempt then
                return; -- a retry
            end if;
            is_new := false;
        end loop;
    end if;

    v_from := v_at - greatest(make_interval(secs => v_window), c_kept) - interval '1 hour';
    if is_new then
        is_new := cardinality(case
            when name.key is null then dedup_candidates(array[l.scope], array[l.key], array[l.h], v_from, 'infinity')
            else dedup_candidates(
                array[l.scope, l.scope], array[l.key, name.key], array[l.h, name.h], v_from, 'infinity') end) = 0;
    end if;

    if is_new and l.kind is not null and dedup_match_neighbors(v_at, p_lines, null, '{}') is not null then
        return;
    end if;

    if is_new and l.issued is not null and (dedup_find_ended(v_at, p_lines, '{}')).late is not null then
        return;
    end if;

    if is_new then
        insert into dedup_ledger (
            h, scope, key, alias_of, first_seen_at, last_seen_at, expires_at,
            origin_gate, origin_offset, origin_client, origin_attempt,
            payload_sha256, canonical_sha256, hash_mode, source_service, flow,
            document_kind, envelope, file_hash, source_name, sent_by, feed, document_date)
        select
            x.h, l.scope, x.key, x.alias_of, v_at, v_at, v_at + make_interval(secs => l.seconds),
            v_gate, l."offset", l.client, l.attempt,
            l.payload, l.canonical, l.mode, l.source, split_part(l.account, ':', 2),
            l.kind, x.envelope, decode(x.file, 'hex'), x.source_name, x.sent_by, x.feed, l.dated::date
        from unnest(p_lines) x;
    else
        stored := dedup_store_copy(p_keep, v_at, v_from, p_lines, p_named);
        if stored is null then
            return;
        end if;
    end if;

    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    values (l.account, date_trunc('hour', v_at, 'UTC'), case when is_new then 'NEW' else 'SEEN' end,
            1, l.bytes, 0, 0, 0, is_new::integer)
    on conflict (scope, hour, status) do update
    set count = d.count + 1, bytes = d.bytes + excluded.bytes, requests = d.requests + excluded.requests;
    at := v_at;
end
$$;
