-- Gives each request of a page its place in the queue and its held copy's event. A release also gets the primary key
-- of the row that held the copy. One that repeats a rejected delivery has no such copy.
create or replace function dedup_find_items(p_page dedup_request[]) returns dedup_request[]
language plpgsql stable
as $$
declare
    x record;
    r dedup_request;
begin
    for x in
        select q.nth, stored.state as stored_state, stored.queued_at,
               e.place, e.seen_at, e.state, e.reason, e.matched,
               (select jsonb_build_object('actor', a.actor, 'reason', a.reason, 'at', a.at)
                from dedup_action a where a.id = e.action) as decided_by,
               case when q.repeats is not null then q.row_key
                    when q.is_release then coalesce(e.row_key, e.key, (
                        select coalesce(l.alias_of, l.key) from dedup_ledger l
                        where l.ctid = any(dedup_places(q.scope, coalesce(q.matched, q.key), q.first_seen_at, null))
                          and l.first_seen_at = q.first_seen_at
                        limit 1), q.matched, q.key)
               end as row_key
        from unnest(p_page) q
        left join lateral (select s.state, s.queued_at from dedup_resend s where s.id = q.id offset 0) stored on true
        left join lateral (select e.* from dedup_request_event(q) e where q.repeats is null offset 0) e on true
    loop
        r := p_page[x.nth];
        r.stored_state := x.stored_state;
        r.queued_at := case when x.stored_state = 'queued' then x.queued_at end;
        r.place := x.place;
        r.seen_at := x.seen_at;
        r.item_state := x.state;
        r.decided_by := x.decided_by;
        r.reason := x.reason;
        r.event_matched := x.matched;
        r.row_key := x.row_key;
        p_page[x.nth] := r;
    end loop;
    return p_page;
end
$$;
