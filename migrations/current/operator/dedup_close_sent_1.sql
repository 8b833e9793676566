-- Closes the review items of up to 1,000 sent records. A release also closes the items of equal copies, and
-- one of an earlier release is given the key of its row. Returns how many records it has handled.
--
-- After a restore, a receipt can be back before recovery has rebuilt the record's event. The event exists
-- once the decided offset has passed the record.
create or replace function dedup_close_sent_1() returns integer
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    r         dedup_resend;
    e         record;
    v_release boolean;
    v_key     text;
    v_count   integer := 0;
begin
    for r in
        select q.* from dedup_resend q
        where q.state = 'sent' and (not q.reviewed or q.doc->>'kind' = 'release' and not q.doc ? 'rowKey') and exists (
            select from dedup_position p
            where p.partition = (q.doc#>>'{raw,partition}')::integer and p.d_offset > (q.doc#>>'{raw,offset}')::bigint
              and coalesce(p.topic_id = (q.doc->>'rawTopicId')::uuid, p.topic = q.doc#>>'{raw,topic}'))
        order by q.id limit 1000 for no key update
    loop
        v_count := v_count + 1;
        v_release := r.doc->>'kind' = 'release';
        select x.* into e from dedup_event_sent_1(r.doc) x;
        update dedup_sighting s set state = case when v_release then 'released' else 'redriven' end, action = r.action, delivered_as = null
        where s.ctid = e.place and s.seen_at = e.seen_at and (s.state in ('open', 'dismissed') or s.delivered_as = 'equal');
        v_key := coalesce(r.doc->>'rowKey', e.row_key, e.key, r.doc->>'key');
        if v_release and not r.doc ? 'equalFile'
           and not exists (select from dedup_rejected_1(r.id::text, decode(r.doc->>'sha256', 'hex'))) then
            -- A change back that came after the release is still to be decided.
            update dedup_sighting s set state = 'released', delivered_as = 'equal', action = r.action
            from dedup_equal_drifts_2(coalesce(e.scope, r.doc->>'scope'), v_key, coalesce(e.row_first_seen_at, (r.doc->>'firstSeenAt')::timestamptz),
                                      decode(r.doc->>'sha256', 'hex'), coalesce(r.doc#>>'{document,mode}', e.mode),
                                      coalesce(decode(r.doc#>>'{document,canonical}', 'hex'), e.canonical)) x
            where s.ctid = x.place and s.seen_at = x.seen_at and s.state in ('open', 'dismissed')
              and s.reason is distinct from 'drift.equal_file'
              and (s.reason is distinct from 'drift.reverted' or s.seen_at < (r.doc->>'sentAt')::timestamptz);
        end if;
        update dedup_resend q set reviewed = true, doc = case
            when v_release and q.doc->>'rowKey' is null then q.doc || jsonb_build_object('rowKey', v_key) else q.doc end
        where q.id = r.id;

        if v_release then
            -- The receipt names the rejection that it answers, which spares dedup_follow_up_1 the search.
            update dedup_decision d set item_state = 'repeated'
            where d.id = (r.doc->>'repeats')::uuid and d.item_state <> 'repeated';
            perform dedup_follow_up_1(r.doc->>'scope', v_key, (r.doc->>'firstSeenAt')::timestamptz);
        end if;
    end loop;
    return v_count;
end
$$;
