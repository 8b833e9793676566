-- Notes what dedup_superseded finds for each release of a page that has no equal delivery, and none left to compare.
create or replace function dedup_find_later(p_page dedup_request[]) returns dedup_request[]
language plpgsql stable
as $$
declare
    c_asked constant dedup_request[] := array(
        select q from unnest(p_page) q
        where dedup_is_compared(q) and q.compare is null and coalesce(q.how = 'unknown', true)
          and not q.as_is); -- an unopened file has no versions
    x       record;
    r       dedup_request;
begin
    if cardinality(c_asked) = 0 then
        return p_page;
    end if;

    for x in select q.nth, s.* from unnest(c_asked) q, dedup_superseded(q) s loop
        r := p_page[x.nth];
        r.how := x.how;
        r.delivered_at := x.at;
        p_page[x.nth] := r;
    end loop;
    return p_page;
end
$$;
