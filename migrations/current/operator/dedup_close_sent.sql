-- Closes the review items of up to 1,000 released or redriven records, and returns how many it has handled.
-- A release also closes the items of equal copies.
--
-- This is a step of its own because, after a restore, a receipt can be back before recovery has rebuilt the record's
-- event. The event exists once the decided offset has passed the record.
create or replace function dedup_close_sent() returns integer
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    sent      dedup_resend;
    v_event   record; -- of the record that it has sent
    v_release boolean;
    v_key     text;   -- of that record's row
    v_count   integer := 0;
begin
    for sent in
        select q.* from dedup_resend q
        where q.state = 'sent'
          -- Older programs stored a release without the key of its row, which is added below.
          and (not q.reviewed or (q.doc->>'kind' = 'release' and not q.doc ? 'rowKey'))
          and exists (
              select from dedup_position p
              where p.partition = (q.doc#>>'{raw,partition}')::integer and p.d_offset > (q.doc#>>'{raw,offset}')::bigint
                and coalesce(p.topic_id = (q.doc->>'rawTopicId')::uuid, p.topic = q.doc#>>'{raw,topic}'))
        order by q.id limit 1000 for no key update
    loop
        v_count := v_count + 1;
        v_release := sent.doc->>'kind' = 'release';

        -- Close the record's own item.
        select x.* into v_event from dedup_event_sent(sent.doc) x;
        update dedup_sighting s
        set state = case when v_release then 'released' else 'redriven' end, action = sent.action, delivered_as = null
        where s.ctid = v_event.place and s.seen_at = v_event.seen_at
          and (s.state in ('open', 'dismissed') or s.delivered_as = 'equal');
        v_key := coalesce(sent.doc->>'rowKey', v_event.row_key, v_event.key, sent.doc->>'key');

        -- Close those of equal copies, unless each is a message of its own, or the consumer has rejected the release.
        if v_release and not sent.doc ? 'equalFile'
           and not exists (select from dedup_rejected(sent.id::text, decode(sent.doc->>'sha256', 'hex'))) then
            update dedup_sighting s set state = 'released', delivered_as = 'equal', action = sent.action
            from dedup_equal_drifts(
                coalesce(v_event.scope, sent.doc->>'scope'),
                v_key,
                coalesce(v_event.row_first_seen_at, (sent.doc->>'firstSeenAt')::timestamptz),
                decode(sent.doc->>'sha256', 'hex'),
                coalesce(sent.doc#>>'{document,mode}', v_event.mode),
                coalesce(decode(sent.doc#>>'{document,canonical}', 'hex'), v_event.canonical)) x
            where s.ctid = x.place and s.seen_at = x.seen_at and s.state in ('open', 'dismissed')
              and not dedup_own_message(s.reason)
              -- A change back that came after the release is still to be decided.
              and (s.reason is distinct from 'drift.reverted' or s.seen_at < (sent.doc->>'sentAt')::timestamptz);
        end if;

        update dedup_resend q
        set reviewed = true,
            doc = case when v_release and q.doc->>'rowKey' is null then q.doc || jsonb_build_object('rowKey', v_key)
                       else q.doc end
        where q.id = sent.id;

        if v_release then
            -- The receipt names the rejection that it answers, which spares dedup_follow_up the search.
            update dedup_decision d set item_state = 'repeated'
            where d.id = (sent.doc->>'repeats')::uuid and d.item_state <> 'repeated';
            perform dedup_follow_up(sent.doc->>'scope', v_key, (sent.doc->>'firstSeenAt')::timestamptz);
        end if;
    end loop;
    return v_count;
end
$$;
