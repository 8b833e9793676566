-- Notes for each release of a page what dedup_equal_delivery finds:
--
--   a delivery that the caller can compare  compare is state.Delivery
--   an equal one                            how is as in dedup_delivered, and closes_as is set for an open item
--   one that nobody can compare             how is 'unknown'
create or replace function dedup_find_equal(p_page dedup_request[]) returns dedup_request[]
language plpgsql stable
as $$
declare
    c_asked      constant dedup_request[] := array(select q from unnest(p_page) q where dedup_is_compared(q));
    v_revised_at timestamptz;
    v_rules_at   timestamptz;
    x            record;
    r            dedup_request;
begin
    if cardinality(c_asked) = 0 then
        return p_page;
    end if;
    select m.hashes_revised_at, m.rules_at into v_revised_at, v_rules_at from dedup_meta m;

    for x in select q.nth, e.* from unnest(c_asked) q, dedup_equal_delivery(q, v_revised_at, v_rules_at) e loop
        r := p_page[x.nth];
        if x.unread then
            r.compare := jsonb_build_object(
                'sha256', encode(x.payload, 'hex'), 'raw', x.raw, 'original', x.how = 'original',
                'at', x.at, 'recordTime', x.record_time, 'last', x.unread_count = 1,
                'topic', coalesce(
                    (select min(p.topic) from dedup_position p where p.topic_id::text = split_part(x.raw, '/', 1)),
                    split_part(x.raw, '/', 1)));
        else
            r.how := case when x.equal then x.how else 'unknown' end;
            r.delivered_at := x.at;
        end if;

        if x.equal and not x.unread then
            -- Only the payloads have shown that it is equal, and another version had been delivered when the copy
            -- came. Its item stays open, because a person must say whether the sender has gone back.
            r.change_back := x.payload is not null and x.payload <> (
                select v.payload from dedup_versions(r.scope, r.row_key, r.first_seen_at) v
                where not v.rejected and not v.other_message and v.at between x.at and r.seen_at
                order by v.at desc, v."offset" desc limit 1);
            if r.change_back is not true and not x.queued and r.item_state = 'open' then
                r.closes_as := x.raw;
            end if;
        end if;
        p_page[x.nth] := r;
    end loop;
    return p_page;
end
$$;
