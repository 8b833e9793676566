-- A step of dedup_rekey_row: makes the events, releases and rejections of a row name its new key. Those that
-- equal its first copy also get the new hash. Their receipts keep the old key, so after a restore the import
-- must be repeated, like any other.
create or replace function dedup_rekey_history(p_old dedup_ledger, p_new dedup_ledger) returns void
language plpgsql volatile
as $$
declare
    v_first       constant timestamptz := p_old.first_seen_at;
    v_old_version constant bytea := coalesce(p_old.canonical_sha256, p_old.payload_sha256);
    v_new_version constant bytea := coalesce(p_new.canonical_sha256, p_new.payload_sha256);
    rejection     record;
    v_version     bytea;
begin
    update dedup_sighting s set canonical_sha256 = p_new.canonical_sha256, hash_mode = p_new.hash_mode
    from dedup_row_events(p_old.scope, p_old.key, v_first) e
    where s.ctid = e.place and s.seen_at = e.seen_at and e.status = 'DRIFT'
      and (s.payload_sha256 = p_old.payload_sha256 or s.canonical_sha256 = v_old_version);

    -- A held copy stays in the ledger scope that its headers name.
    update dedup_sighting s set scope = p_new.scope, row_key = nullif(p_new.key, s.key)
    from dedup_row_events(p_old.scope, p_old.key, v_first) e
    where s.ctid = e.place and s.seen_at = e.seen_at and (p_old.scope = p_new.scope or e.reason = 'correction');

    update dedup_resend r
    set doc = r.doc || jsonb_build_object('scope', p_new.scope, 'rowKey', p_new.key, 'firstSeenAt', v_first)
    where r.id in (select q.id from dedup_releases(p_old.scope, p_old.key, v_first) q);

    update dedup_resend r
    set doc = jsonb_set(r.doc, '{document}', r.doc->'document' || jsonb_strip_nulls(jsonb_build_object(
        'mode', p_new.hash_mode, 'canonical', encode(p_new.canonical_sha256, 'hex'), 'kind', p_new.document_kind)))
    where r.doc ? 'document' and r.id in (
        select q.id from dedup_releases(p_new.scope, p_new.key, v_first) q
        where q.payload = p_old.payload_sha256 or q.canonical = v_old_version);

    for rejection in select * from dedup_rejections(p_old.scope, p_old.key, v_first) r order by r.action loop
        v_version := rejection.version;
        if rejection.payload = p_old.payload_sha256 or rejection.version = v_old_version then
            v_version := v_new_version;
        end if;

        perform dedup_copy_rejection(
            rejection.action, p_new.scope, p_new.key, v_first,
            rejection.facts || jsonb_build_object('version', encode(v_version, 'hex')));

        update dedup_decision d
        set doc = jsonb_set(d.doc, '{rejected,version}', to_jsonb(encode(v_version, 'hex')))
            || jsonb_build_object('scope', p_new.scope, 'key', p_new.key)
        where d.id = dedup_rejection_id(rejection.facts->>'delivery', rejection.payload);
    end loop;

    perform dedup_follow_up(p_new.scope, p_new.key, v_first);
end
$$;
