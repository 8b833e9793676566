-- Stores receipts that Kafka has committed to the operator topic, with their audit
-- events. A receipt that is already stored changes nothing.
--
--   p_batch  topicId, from, to  the offsets that were read; equal for a receipt that
--                               its writer passes on directly
--            resends, replays, replayed  the receipts (package internal/core/state)
--
-- Returns false, and stores nothing, if the stored offset is not `from`: another
-- process was faster, or PostgreSQL lost earlier receipts.
create or replace function dedup_receipts(p_batch jsonb) returns boolean
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
-- A plan that was made while dedup_resend was small would read all of it for each receipt.
set enable_seqscan = off
set jit = off
as $$
declare
    v_topic   uuid := p_batch->>'topicId';
    v_doc     jsonb;
    sent      dedup_request;
    v_action  bigint;
    v_account text;
begin
    -- 1. Advance the stored offset of the operator topic.
    if p_batch->'from' <> p_batch->'to' then
        insert into dedup_journal (topic_id, next_offset) values (v_topic, 0) on conflict do nothing;
        update dedup_journal j set next_offset = (p_batch->>'to')::bigint
        where j.topic_id = v_topic and j.next_offset = (p_batch->>'from')::bigint;
        if not found then
            return false;
        end if;
    end if;

    -- 2. Releases and redrives. First lock the scopes in which one of them registers keys.
    perform dedup_lock_scopes(
        dedup_gate_any(), array_agg(x.scope order by x.scope), null, array_agg(x.seconds order by x.scope))
    from (select (d#>>'{document,scope}') collate "C" as scope, max((d#>>'{document,seconds}')::integer) as seconds
          from jsonb_array_elements(p_batch->'resends') d where d ? 'registeredAt' group by 1) x
    having count(*) > 0;

    for v_doc in select jsonb_array_elements(p_batch->'resends') loop
        sent := dedup_as_request(v_doc);
        insert into dedup_resend as r (id, state, doc) values (sent.id, 'sent', v_doc)
        on conflict (id) do update set state = 'sent', doc = excluded.doc where r.state <> 'sent';
        continue when not found;
        if sent.registered_at is not null then -- PostgreSQL may have lost the rows with the request
            perform dedup_release_keys((dedup_find_windows(array[sent]))[1], sent.registered_at);
        end if;
        insert into dedup_action (at, actor, kind, scope, key, place, reason, detail)
        values (sent.sent_at, v_doc->>'actor', v_doc->>'kind', sent.scope, sent.key, v_doc->>'place', v_doc->>'reason',
                jsonb_build_object(
                    'outcome', 'done', 'payloadSha256', v_doc->'sha256',
                    'origin', concat_ws('/', sent.topic, sent.partition, sent."offset"),
                    'to', concat_ws('/', v_doc#>>'{to,topic}', sent.to_partition, sent.to_offset))
                || jsonb_strip_nulls(jsonb_build_object('asIs', v_doc->'asIs')))
        returning id into v_action;
        update dedup_resend r set action = v_action where r.id = sent.id;
        continue when v_doc ? 'replay'; -- it is counted below

        -- Count it under its tenant:flow. A receipt of an older program has no account.
        v_account := coalesce(
            sent.account, split_part(sent.scope, ':', 1) || ':' || sent.flow, nullif(sent.scope, ''), '?:?');
        continue when dedup_erased_after(v_account, sent.sent_at);
        insert into dedup_handled (scope, hour, kind, count)
        values (v_account, date_trunc('hour', sent.sent_at, 'UTC'), v_doc->>'kind', 1);
    end loop;

    -- 3. The counts of replayed records. Only its row shows that a receipt is stored, and an erasure deletes that.
    insert into dedup_handled (scope, hour, kind, count, receipt)
    select a.key, date_trunc('hour', (r->>'at')::timestamptz, 'UTC'), 'replay', a.value::bigint, r->>'id'
    from jsonb_array_elements(p_batch->'replayed') r, jsonb_each(r->'accounts') a
    where not exists (
        select from dedup_action e
        where e.scope is null and e.kind = 'tenant.erase' and e.place = split_part(a.key, ':', 1)
          and e.at > (r->>'at')::timestamptz and not dedup_reinstated(e.place, e.at))
    on conflict do nothing;

    -- 4. The progress of replays. A finished one is audited.
    for v_doc in select jsonb_array_elements(p_batch->'replays') loop
        insert into dedup_replay as r (id, state, doc)
        values (v_doc->>'id',
                case when exists (select from dedup_decision d
                                  where d.kind = 'replay' and d.doc->'cancelled' = v_doc->'id')
                     then 'cancelled' else 'running' end,
                v_doc)
        on conflict (id) do update set doc = excluded.doc where r.doc->'seq' < excluded.doc->'seq';
        continue when not found or not (v_doc->>'finished')::boolean;
        update dedup_replay r set state = 'done', error = '' where r.id = v_doc->>'id';
        insert into dedup_action (actor, kind, place, reason, detail)
        values (v_doc->>'actor', 'replay', v_doc#>>'{selection,topic}', v_doc->>'reason',
                jsonb_build_object('outcome', 'done', 'id', v_doc->'id',
                                   'selection', v_doc->'selection', 'counts', v_doc->'counts'));
    end loop;
    return true;
end
$$;
