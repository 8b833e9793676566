-- A step of dedup_close_sent: closes the review items of the records that a page of releases and redrives has sent.
-- If a record was sent twice, the lower ID counts.
create or replace function dedup_close_own_items(p_page dedup_request[]) returns void
language plpgsql volatile
as $$
declare
    v_places  tid[];
    v_times   timestamptz[];
    v_states  text[];
    v_actions bigint[];
begin
    -- Lock each item by its address. Its ctid changes if somebody else updates it meanwhile.
    select array_agg(x.place), array_agg(x.seen_at), array_agg(x.state), array_agg(x.action)
    into v_places, v_times, v_states, v_actions
    from (select distinct on (s.seen_at, s.place) s.*,
                 case when r.is_release then 'released' else 'redriven' end as state,
                 (select q.action from dedup_resend q where q.id = r.id) as action
          from unnest(p_page) r, dedup_request_event(r) e,
               lateral (select s.ctid as place, s.seen_at from dedup_sighting s
                        where (s.origin_topic, s.origin_partition, s.origin_offset)
                              = (e.topic_id, r.partition, r."offset")
                          and (s.seen_at = e.seen_at) is true and s.state is not null
                          and (s.state in ('open', 'dismissed') or s.delivered_as = 'equal') is true
                        for no key update) s
          order by s.seen_at, s.place, r.id) x;

    update dedup_sighting s set state = x.state, action = x.action, delivered_as = null
    from unnest(v_places, v_times, v_states, v_actions) x (place, seen_at, state, action)
    where s.ctid = x.place and (s.seen_at = x.seen_at) is true;
end
$$;
