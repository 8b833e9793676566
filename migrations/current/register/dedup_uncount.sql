-- Lowers the counters of the rows that lost a duplicate in dedup_move_events. This
-- changes their ctids, so it must follow dedup_store_duplicates.
create or replace function dedup_uncount(p_lines dedup_line[], p_moved dedup_left[]) returns void
language plpgsql volatile
as $$
declare
    x record;
begin
    for x in
        select l.scope, m.key, m.first_seen_at,
               count(*) as retries, count(*) filter (where m.drift) as drifts
        from unnest(p_moved) m, lateral (select (p_lines[m.line]).*) l group by 1, 2, 3
    loop
        update dedup_ledger d
        set retry_count = greatest(0, d.retry_count - x.retries),
            drift_count = greatest(0, d.drift_count - x.drifts)
        where d.ctid = any(dedup_places(x.scope, x.key, x.first_seen_at, null)) and d.first_seen_at = x.first_seen_at;
    end loop;
end
$$;
