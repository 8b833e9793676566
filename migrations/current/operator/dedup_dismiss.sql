-- Dismisses an open DRIFT, rejected delivery, dead letter or gap and writes the audit event. Nothing is
-- produced to Kafka. A repeated call waits for the first and gives the same result.
--
--   p_dry                       only look
--   p_actor, p_reason, p_place  who, why and what, for the audit event
--   p_scopes                    scopes the caller may see; null: all
--   p_topics, p_partition, p_offset  a Kafka record; p_topics are all IDs that the
--                               topic name has had
--   p_client, p_attempt         or an API request
--
-- If the record has no event and the caller may see all scopes, the gap that
-- contains the offset is dismissed.
--
--   state       'dismissed' (now or earlier), 'open' (dry run), 'released' or
--               'redriven' (by another action), 'queued' (about to be sent), 'ambiguous'
--               (several topics of that name match) or 'none'
--   action      ID of the audit event
--   what        'drift', 'dead_letter' or 'gap'
--   scope, key  of the item
create or replace function dedup_dismiss(
    p_dry boolean, p_actor text, p_reason text, p_place text, p_scopes text[],
    p_topics uuid[], p_partition integer, p_offset bigint, p_client text, p_attempt text,
    out state text, out action bigint, out what text, out scope text, out key text
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_found  integer := 0; -- items at the address, in any state
    v_open   integer := 0;
    v_topics integer := 0; -- different topic IDs among them
    v_origin text;
    v_from   bigint;       -- with v_to and v_gaps, only for gaps
    v_to     bigint;
    v_gaps   bigint[];
    v_item   uuid;         -- only for a rejection
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_dismiss works under read committed only, not %',
            current_setting('transaction_isolation') using errcode = 'DL001';
    end if;

    -- 1. Is it a rejected delivery?
    select d.id into v_item
    from dedup_rejections_at(p_topics, p_partition, p_offset, p_client, p_attempt) d
    where d.item_state in ('open', 'dismissed') and (p_scopes is null or d.doc->>'scope' = any(p_scopes))
    order by d.item_state = 'open' desc
    limit 1;
    if found then
        perform from dedup_position p
        where p.topic_id = any(p_topics) and p.partition = p_partition and p.d_offset > p_offset
        having count(*) > 1;
        if found then
            state := 'ambiguous';
        else
            select * into state, action, what, scope, key
            from dedup_dismiss_rejection(v_item, p_dry, p_actor, p_reason, p_place);
        end if;
        return;
    end if;

    -- 2. Or the event of a Kafka record, or of an API request? A concurrent call waits for these row locks and
    -- then sees the result.
    if p_attempt is null then
        select count(*), count(*) filter (where x.state = 'open'), count(distinct x.origin_topic),
               max(x.state) filter (where x.state <> 'open'), max(x.action),
               case max(x.status) when 'INVALID' then 'dead_letter' else 'drift' end, min(x.scope), min(x.key),
               min(format('kafka:%s/%s/%s/%s', x.origin_topic, x.origin_partition, x.origin_epoch, x.origin_offset))
        into v_found, v_open, v_topics, state, action, what, scope, key, v_origin
        from (select s.* from dedup_sighting s
              where s.origin_topic = any(p_topics) and s.origin_partition = p_partition and s.origin_offset = p_offset
                and s.state is not null and (p_scopes is null or s.scope = any(p_scopes))
              order by s.origin_topic, s.seen_at for no key update) x;
    else
        select count(*), count(*) filter (where x.state = 'open'), 1,
               max(x.state) filter (where x.state <> 'open'), max(x.action),
               'drift', min(x.scope), case when count(distinct x.key) = 1 then min(x.key) end,
               format('api:%s/%s', p_client, p_attempt)
        into v_found, v_open, v_topics, state, action, what, scope, key, v_origin
        from (select s.* from dedup_sighting s
              where s.origin_client = p_client and s.origin_attempt = p_attempt and s.origin_client is not null
                and s.state is not null and (p_scopes is null or s.scope = any(p_scopes))
              order by s.scope, s.seen_at for no key update) x;
    end if;

    -- 3. Or a gap?
    if v_found = 0 and p_scopes is null and p_attempt is null then
        select count(*), count(*) filter (where x.acknowledged_at is null), count(distinct x.topic_id), max(x.action),
               'gap', min(x.from_offset), max(x.to_offset), array_agg(x.id),
               min(format('kafka:%s/%s/%s/%s', x.topic_id, x.partition, x.from_epoch, x.from_offset))
        into v_found, v_open, v_topics, action, what, v_from, v_to, v_gaps, v_origin
        from (select g.* from dedup_gap g
              where g.topic_id = any(p_topics) and g.partition = p_partition and g.kind not in ('skip', 'retired')
                and ((p_offset >= g.from_offset and p_offset < g.to_offset) or p_offset = g.from_offset)
              order by g.id for no key update) x;
        state := case when v_found > v_open then 'dismissed' end;
    end if;

    -- 4. Stop unless exactly one address has an open item that nobody is about to send.
    if v_found = 0 then
        state := 'none';
        what := null;
        return;
    elsif v_topics > 1 then
        state := 'ambiguous';
        action := null;
        return;
    elsif state is distinct from 'released' and state is distinct from 'redriven' and exists (
        -- After the row locks, for which dedup_advance_resend waits: a sender sees this dismissal, or this sees its request.
        select
        from dedup_sighting s,
             lateral (select r.* from dedup_resend r
                      where r.doc->>'sha256' = encode(s.payload_sha256, 'hex') offset 0) r
        where s.origin_topic = any(p_topics) and s.origin_partition = p_partition and s.origin_offset = p_offset
          and s.state is not null
          and (r.doc#>>'{raw,partition}')::integer = p_partition and (r.doc#>>'{raw,offset}')::bigint = p_offset
          and coalesce((r.doc->>'rawTopicId')::uuid = s.origin_topic, true)
          and (r.state = 'queued' or (r.state = 'sent' and not r.reviewed)))
    then
        state := 'queued';
        action := null;
        return;
    elsif v_open = 0 then
        return;
    elsif p_dry then
        state := 'open';
        action := null;
        return;
    end if;

    -- 5. Dismiss it.
    insert into dedup_action (actor, kind, scope, key, place, reason, detail)
    values (p_actor, 'dismiss', scope, key, p_place, p_reason,
            jsonb_strip_nulls(jsonb_build_object('what', what, 'origin', v_origin, 'from', v_from, 'to', v_to)))
    returning id into action;
    state := 'dismissed';
    if v_gaps is not null then
        update dedup_gap g set acknowledged_at = clock_timestamp(), action = dedup_dismiss.action
        where g.id = any(v_gaps) and g.acknowledged_at is null;
    elsif p_attempt is null then
        update dedup_sighting s set state = 'dismissed', action = dedup_dismiss.action
        where s.origin_topic = any(p_topics) and s.origin_partition = p_partition and s.origin_offset = p_offset
          and s.state = 'open' and (p_scopes is null or s.scope = any(p_scopes));
    else
        update dedup_sighting s set state = 'dismissed', action = dedup_dismiss.action
        where s.origin_client = p_client and s.origin_attempt = p_attempt
          and s.state = 'open' and (p_scopes is null or s.scope = any(p_scopes));
    end if;
end
$$;
