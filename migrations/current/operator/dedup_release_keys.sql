-- Registers a released copy that is another document than its original, or its next envelope would be NEW:
--
--     invoice 2 reuses the control number of invoice 1, is held and is released
--     it is resent under a new control number, and no row has its alias
--
-- The copy's free keys get rows like those of an import, whose client is 'release' and whose attempt is the
-- raw address. Returns their first_seen_at, also if an earlier call made them, or null. The caller holds the
-- scope lock.
--
--   p_doc  state.Resend
create or replace function dedup_release_keys(p_doc jsonb, p_at timestamptz) returns timestamptz
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
declare
    v_scope     constant text := p_doc#>>'{document,scope}';
    v_raw       constant text := right(
        concat_ws('/', p_doc#>>'{raw,topic}', p_doc#>>'{raw,partition}', p_doc#>>'{raw,offset}'), 200);
    v_withdrawn boolean;     -- the row that held the copy is that of a withdrawn API document
    v_free      text[];      -- the copy's keys that have no row
    v_other     boolean;     -- one of them shows that the copy is another document
    v_made      timestamptz; -- when an earlier call made the rows
    v_ended     timestamptz;
begin
    -- The copy of a document that its API client has withdrawn needs rows too. An API row is on the ledger's clock.
    if dedup_untimed(v_scope, p_at) then
        perform dedup_replace_withdrawn(
            v_scope, p_doc#>>'{document,keys,0}',
            decode(coalesce(p_doc#>>'{document,canonical}', p_doc->>'sha256'), 'hex'), p_doc->>'id', p_at);
    end if;
    v_withdrawn := exists (
        select from dedup_rows_since(p_doc->>'scope', coalesce(p_doc->>'matched', p_doc->>'key'), p_doc) d
        where d.first_seen_at = (p_doc->>'firstSeenAt')::timestamptz and d.closed_by = 'withdrawn'
          and (d.hash_mode <> 'raw' or d.document_kind is not null));

    select min(x.made),
           array_agg(k.key order by k.n) filter (where x.taken is not true),
           bool_or(x.taken is not true and case
               -- Under the preset, the primary key names the document.
               when p_doc#>'{document,kind}' is not null or v_withdrawn then k.n = 1
               -- Otherwise an alias does, unless it names a transmission.
               when k.n > 1 then not dedup_envelope(k.key)
               -- A free primary key counts if only a transmission led the copy to its row.
               else dedup_envelope(p_doc->>'matched') end)
    into v_made, v_free, v_other
    from jsonb_array_elements_text(p_doc#>'{document,keys}') with ordinality k (key, n),
         lateral (
             select
                 -- A key is taken if it has a live row, or is a key of the record that held the copy,
                 bool_or((d.closed_at is null and d.expires_at > p_at)
                         or (not v_withdrawn and d.first_seen_at = (p_doc->>'firstSeenAt')::timestamptz))
                 -- or if the copy has met its document under another alias,
                 or (not v_withdrawn and k.key like 'document:%' and dedup_numbered(p_doc->>'matched'))
                 -- or with or without its issuer.
                 or (not v_withdrawn and k.key like 'document:%' and exists (
                     select from dedup_ledger o
                     where o.h = dedup_digest(v_scope, k.key)
                       and o.first_seen_at = (p_doc->>'firstSeenAt')::timestamptz
                       and o.scope = v_scope and dedup_same_document(o.key, k.key))) as taken,
                 min(d.first_seen_at) filter (
                     where (d.origin_client, d.origin_attempt) = ('release', v_raw)
                       and d.closed_by is distinct from 'withdrawn'
                       and d.payload_sha256 = decode(p_doc->>'sha256', 'hex')) as made
             from dedup_rows_since(v_scope, k.key, p_doc) d) x;

    -- Insert nothing if the rows exist, if none are needed, or if the tenant was erased after the release.
    if v_made is not null or v_other is not true or exists (
        select from dedup_decision d
        where d.kind = 'tenant.erase' and d.doc->>'place' = split_part(v_scope, ':', 1)
          and (d.doc->>'at')::timestamptz > p_at
          and not dedup_reinstated(d.doc->>'place', (d.doc->>'at')::timestamptz))
    then
        return v_made;
    end if;

    -- After a restore, a reopen may have been repeated before this receipt.
    select min(a.at) into v_ended from dedup_action a
    where a.scope = v_scope and a.key = v_free[1] and a.kind = 'reopen'
      and (a.detail->>'firstSeenAt')::timestamptz = p_at;

    if to_regclass('public.dedup_ledger' || to_char(p_at at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_month(p_at);
    end if;
    perform dedup_lock_scopes(
        dedup_gate_any(), array[v_scope], null, array[(p_doc#>>'{document,seconds}')::integer]); -- notes the window
    if dedup_numbered(v_free[1]) then
        perform dedup_note_documents(array[v_scope]);
    end if;

    -- The first free key becomes the primary one.
    insert into dedup_ledger (
        h, first_seen_at, last_seen_at,
        expires_at,
        origin_gate, origin_client, origin_attempt,
        scope, key, alias_of,
        payload_sha256, canonical_sha256,
        hash_mode, flow,
        closed_at, closed_by,
        document_kind, envelope,
        sent_by, feed, source_name,
        record_time, document_date)
    select dedup_digest(v_scope, k), p_at, p_at,
           p_at + make_interval(secs => (p_doc#>>'{document,seconds}')::integer),
           dedup_gate_import(), 'release', v_raw,
           v_scope, k, nullif(v_free[1], k),
           decode(p_doc->>'sha256', 'hex'), decode(p_doc#>>'{document,canonical}', 'hex'),
           p_doc#>>'{document,mode}', p_doc#>>'{document,flow}',
           v_ended, case when v_ended is not null then 'reopened' end,
           p_doc#>>'{document,kind}', case when k = v_free[1] then p_doc#>>'{document,envelope}' end,
           p_doc#>>'{document,sender}', p_doc#>>'{document,feed}', p_doc#>>'{document,name}',
           (p_doc#>>'{document,recordTime}')::timestamptz, (p_doc#>>'{document,date}')::date
    from unnest(v_free) k;
    return p_at;
end
$$;
