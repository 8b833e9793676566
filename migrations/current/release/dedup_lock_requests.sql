-- Waits for the registrations and the dismissal that concern a page's first request. It returns the page up to the
-- first request for which it would have to wait again. So it cannot deadlock with a dismissal of many items, and holds
-- no tenant's scope while it waits for another's.
create or replace function dedup_lock_requests(p_page dedup_request[]) returns dedup_request[]
language plpgsql volatile
as $$
declare
    c_first  constant dedup_request := p_page[1];
    c_scopes constant text[] := array(
        select distinct s collate "C" from unnest(array[c_first.scope, c_first.document_scope]) s
        where c_first.is_release and s is not null
        order by 1);
    v_end    integer;
begin
    if c_first.is_release then
        perform dedup_lock_scopes(dedup_gate_any(), c_scopes, null, array_fill(0, array[cardinality(c_scopes)]));
    end if;
    if c_first.repeats is not null then -- its review item is the rejection
        perform from dedup_decision d where d.id = c_first.repeats for share;
        return p_page[:1];
    end if;

    perform from dedup_sighting s, dedup_request_event(c_first) e
    where s.ctid = e.place and (s.seen_at = e.seen_at) is true
    for share of s;
    if cardinality(p_page) = 1 then
        return p_page;
    end if;

    select min(r.nth) into v_end
    from unnest(p_page[2:]) r
    where case
        when r.repeats is not null then true
        when r.is_release and not array_remove(array[r.scope, r.document_scope], null) <@ c_scopes then true
        else exists (
            select from dedup_request_event(r) e
            where e.place is not null and not exists (
                select from dedup_sighting s where s.ctid = e.place and (s.seen_at = e.seen_at) is true
                for share skip locked)
            offset 0)
    end;
    return dedup_page_before(p_page, v_end);
end
$$;
