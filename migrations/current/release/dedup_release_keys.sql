-- Registers a released copy that is another document than its original, or its next envelope would be NEW:
--
--     invoice 2 reuses the control number of invoice 1, is held and is released
--     it is resent under a new control number, and no row has its alias
--
-- The copy's free keys get rows like those of an import, whose client is 'release' and whose attempt is the
-- raw address. Returns their first_seen_at, also if an earlier call made them, or null. The caller holds the
-- scope lock, and has called dedup_find_windows.
create or replace function dedup_release_keys(r dedup_request, p_at timestamptz) returns timestamptz
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_scope constant text := r.document_scope;
    v_free  text[];      -- with the next two, as in dedup_free_keys
    v_other boolean;
    v_made  timestamptz;
    v_ended timestamptz;
begin
    -- The copy of a document that its API client has withdrawn needs rows too. An API row is on the ledger's clock.
    if dedup_untimed(v_scope, p_at) then
        perform dedup_replace_withdrawn(v_scope, r.keys[1], coalesce(r.canonical, r.payload), r.id::text, p_at);
    end if;
    select k.free, k.other, k.made into v_free, v_other, v_made from dedup_free_keys(r, p_at) k;

    -- Insert nothing if the rows exist, if none are needed, or if the tenant was erased after the release.
    if v_made is not null or v_other is not true or dedup_erased_after(v_scope, p_at) then
        return v_made;
    end if;

    -- After a restore, a reopen may have been repeated before this receipt.
    select min(a.at) into v_ended from dedup_action a
    where a.scope = v_scope and a.key = v_free[1] and a.kind = 'reopen'
      and (a.detail->>'firstSeenAt')::timestamptz = p_at;

    if to_regclass('public.dedup_ledger' || to_char(p_at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_month(p_at);
    end if;
    perform dedup_lock_scopes(dedup_gate_any(), array[v_scope], null, array[r.seconds::integer]); -- notes the window
    if dedup_numbered(v_free[1]) then
        perform dedup_note_documents(array[v_scope]);
    end if;

    -- The first free key becomes the primary one.
    insert into dedup_ledger (
        h, first_seen_at, last_seen_at, expires_at,
        origin_gate, origin_client, origin_attempt,
        scope, key, alias_of,
        payload_sha256, canonical_sha256, hash_mode, flow,
        closed_at, closed_by,
        document_kind, envelope,
        sent_by, feed, source_name, record_time, document_date)
    select dedup_digest(v_scope, k), p_at, p_at, p_at + make_interval(secs => r.seconds),
           dedup_gate_import(), 'release', right(concat_ws('/', r.topic, r.partition, r."offset"), 200),
           v_scope, k, nullif(v_free[1], k),
           r.payload, r.canonical, r.mode, r.flow,
           v_ended, case when v_ended is not null then 'reopened' end,
           r.document_kind, case when k = v_free[1] then r.envelope end,
           r.sender, r.feed, r.source_name, r.record_time, r.document_date::date
    from unnest(v_free) k;
    return p_at;
end
$$;
