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
    page     dedup_request[];
    sent     dedup_request;
    x        record;
    v_action bigint;
begin
    select array_agg(dedup_as_request(q.doc) order by q.id) into page
    from (select q.id, q.doc from dedup_resend q
          where q.state = 'sent'
            -- Older programs stored a release without the key of its row, which is added below.
            and (not q.reviewed or (q.doc->>'kind' = 'release' and not q.doc ? 'rowKey'))
            and exists (
                select from dedup_position p
                where p.partition = (q.doc#>>'{raw,partition}')::integer
                  and p.d_offset > (q.doc#>>'{raw,offset}')::bigint
                  and coalesce(p.topic_id = (q.doc->>'rawTopicId')::uuid, p.topic = q.doc#>>'{raw,topic}'))
          order by q.id limit 1000 for no key update) q;
    if page is null then
        return 0;
    end if;

    perform dedup_close_own_items(page);

    for x in
        select r as sent, m.*,
               r.is_release and not r.equal_file
               and not exists (select from dedup_rejected(r.id::text, r.payload)) and exists (
                   select from dedup_equal_drifts(m.scope, m.key, m.first, r.payload, m.mode, m.canonical) e
                   where e.state in ('open', 'dismissed')
                   offset 0) as has_equal_items,
               r.is_release and exists (select from dedup_rejections(r.scope, m.key, r.first_seen_at)) as has_rejections
        from unnest(page) r
        left join lateral dedup_request_event(r) e on true,
        lateral (select coalesce(e.scope, r.scope) as scope, coalesce(r.row_key, e.row_key, e.key, r.key) as key,
                        coalesce(e.row_first_seen_at, r.first_seen_at) as first,
                        coalesce(r.mode, e.mode) as mode, coalesce(r.canonical, e.canonical) as canonical) m
        order by r.id
    loop
        sent := x.sent;
        update dedup_resend q
        set reviewed = true,
            doc = case when sent.is_release and sent.row_key is null then q.doc || jsonb_build_object('rowKey', x.key)
                       else q.doc end
        where q.id = sent.id
        returning q.action into v_action;

        -- Close the items of equal copies, unless each is a message of its own, or the release was rejected.
        if x.has_equal_items then
            update dedup_sighting s set state = 'released', delivered_as = 'equal', action = v_action
            from dedup_equal_drifts(x.scope, x.key, x.first, sent.payload, x.mode, x.canonical) e
            where s.ctid = e.place and s.seen_at = e.seen_at and s.state in ('open', 'dismissed')
              and not dedup_own_message(s.reason)
              -- A change back that came after the release is still to be decided.
              and (s.reason is distinct from 'drift.reverted' or s.seen_at < sent.sent_at);
        end if;

        -- The receipt names the rejection that it answers, which spares dedup_follow_up the search.
        if sent.repeats is not null then
            update dedup_decision d set item_state = 'repeated'
            where d.id = sent.repeats and d.item_state <> 'repeated';
        end if;
        if x.has_rejections then
            perform dedup_follow_up(sent.scope, x.key, sent.first_seen_at);
        end if;
    end loop;
    return cardinality(page);
end
$$;
