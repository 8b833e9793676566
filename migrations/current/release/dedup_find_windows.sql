-- Sets each request's field since to the start of the window of the row that held its copy. It is null if that row is
-- on the ledger's clock. As in dedup_places, it searches from the newest window backwards.
create or replace function dedup_find_windows(p_page dedup_request[]) returns dedup_request[]
language plpgsql stable
set enable_sort = off
as $$
declare
    x record;
    r dedup_request;
begin
    for x in
        select q.ordinality as nth, (
            select dedup_window_start(d.record_time, d.first_seen_at) from dedup_ledger d
            where d.h + 0 = k.h and d.window_end is not null and d.first_seen_at = q.first_seen_at
              and (d.key, d.scope) is not distinct from (coalesce(q.matched, q.key), q.scope)
            order by d.window_end desc limit 1) as since
        from unnest(p_page) with ordinality q,
             lateral (select dedup_digest(q.scope, coalesce(q.matched, q.key)) as h offset 0) k
    loop
        r := p_page[x.nth];
        r.since := x.since;
        p_page[x.nth] := r;
    end loop;
    return p_page;
end
$$;
