-- Makes room for the rows that recovery restores, whose digests are distinct. Their records are in clean, so they
-- replace the rows that others inserted after the loss, and that would have been their duplicates. Such a record
-- loses only the conflicting key and keeps its others.
--
-- A reopened row comes back closed, so it takes no key from the copy that followed it.
create or replace function dedup_displace(
    p_now timestamptz, p_outputs dedup_output[], p_keys dedup_output_key[]
) returns void
language plpgsql volatile
as $$
declare
    rival record;
begin
    for rival in
        select d.place, d.first_seen_at, rival_window.ends,
               case when o.window_end is null and d.window_end is null then least(o.expires_at, d.expires_at) > p_now
                    else rival_window.start < own_window.ends and k.start < rival_window.ends end as conflicts,
               o.window_end > p_now and d.window_end is null and d.expires_at > p_now as on_former_clock
        from unnest(p_keys) k,
             lateral (select (p_outputs[k.line]).*) o,
             lateral (select d.ctid as place, d.* from dedup_ledger d
                      where k.by_window and d.h + 0 = k.h and d.window_end > k.start
                        and d.window_end < o.window_end + (
                            select make_interval(secs => s.max_window) from dedup_scope s where s.scope = o.scope)
                      union all
                      select d.ctid, d.* from dedup_ledger d where not k.by_window and d.h = k.h
                      offset 0) d,
             coalesce(o.window_end, dedup_window_end(o.record_time, o.first_seen_at, o.expires_at)) own_window (ends),
             lateral (select dedup_window_start(d.record_time, d.first_seen_at) as start,
                             coalesce(d.window_end, dedup_window_end(d.record_time, d.first_seen_at, d.expires_at))
                                 as ends) rival_window
        where k.reopened_at is null and d.key = k.key and d.scope = o.scope and d.closed_at is null
    loop
        if rival.conflicts then
            update dedup_ledger d set closed_at = p_now, closed_by = 'learned'
            where d.ctid = rival.place and d.first_seen_at = rival.first_seen_at;
        elsif rival.on_former_clock then
            -- The loss may have undone dedup_record_clock, and a key has only one live row.
            update dedup_ledger d
            set window_end = rival.ends, expires_at = greatest(rival.ends, d.first_seen_at + interval '1 microsecond')
            where d.ctid = rival.place and d.first_seen_at = rival.first_seen_at;
        end if;
    end loop;
end
$$;
