-- Takes a release or redrive off the queue, audits the failure, and withdraws the rows of dedup_release_keys.
--
--   p_failure  id, code, error
create or replace function dedup_resend_failed(p_failure jsonb) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
declare
    failed dedup_resend;
begin
    perform from dedup_scope s
    where s.scope = (select q.doc#>>'{document,scope}' from dedup_resend q where q.id = (p_failure->>'id')::uuid)
    for no key update; -- the scope lock

    update dedup_resend q set state = 'failed', doc = q.doc || p_failure
    where q.id = (p_failure->>'id')::uuid and (q.state = 'queued') is true
    returning q.* into failed;
    if not found then
        return;
    end if;

    insert into dedup_action (actor, kind, scope, key, place, reason, detail)
    values (failed.doc->>'actor', failed.doc->>'kind', failed.doc->>'scope', failed.doc->>'key',
            failed.doc->>'place', failed.doc->>'reason',
            jsonb_build_object('outcome', 'failed', 'code', failed.doc->'code', 'error', failed.doc->'error'));

    update dedup_ledger d set closed_at = clock_timestamp(), closed_by = 'withdrawn'
    from jsonb_array_elements_text(failed.doc#>'{document,keys}') k
    where d.h = dedup_digest(failed.doc#>>'{document,scope}', k)
      and d.scope = failed.doc#>>'{document,scope}' and d.key = k and d.closed_at is null
      and d.first_seen_at >= failed.queued_at -- older rows belong to an earlier release of the record
      and d.origin_client = 'release'
      and d.origin_attempt = right(
          concat_ws('/', failed.doc#>>'{raw,topic}', failed.doc#>>'{raw,partition}', failed.doc#>>'{raw,offset}'), 200);
end
$$;
