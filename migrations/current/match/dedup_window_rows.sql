-- A step of dedup_record_windows, which explains the parameters. Under window_clock: record, a key can have a row
-- for each of many windows. For each line, this returns the first stored row that ends after the record's time:
--
--     the rows of k are 0 to 10 and 20 to 30
--     k at 5 gets the first; k at 15 gets the second, which covers it only if its own window reaches past 20
--
-- A redelivered record instead keeps the row that it made, or the one that its event names.
--
--   stored  the rows, in the order of p_lines
--   ends    per row: the end of its window; -infinity for a duplicate's kept row, so that no other ends before it
--   covers  per row: the record is its duplicate or its origin; see rules.Window.Original
--   same    per row: the first index of the same row, which several lines may have found
create or replace function dedup_window_rows(
    p_at timestamptz, p_since timestamptz, p_windows integer[], p_lines dedup_line[],
    p_starts timestamptz[], p_redelivered boolean[],
    out stored dedup_row[], out ends timestamptz[], out covers boolean[], out same integer[]
)
language plpgsql volatile
as $$
declare
    v_until constant timestamptz := dedup_horizon(p_at);
    c_tick  constant interval := interval '1 microsecond';

    -- Per line: first_seen_at and window_end of the row that a redelivered record keeps; otherwise -infinity.
    v_kept  timestamptz[] := array_fill('-infinity'::timestamptz, array[cardinality(p_lines)]);
    v_ends  timestamptz[] := v_kept;
    earlier record;
begin
    if p_redelivered is not null then
        for earlier in
            -- The row that its event names, and then its own row, which overwrites that.
            select l.nth, d.first_seen_at, d.window_end, false as own
            from unnest(p_lines) l,
                 dedup_event_of(l.scope, coalesce(l.alias_of, l.key), l.payload,
                                  l.topic, l.partition, l.epoch, l."offset") s,
                 lateral (select d.* from dedup_ledger d
                          where d.ctid = any(dedup_places(l.scope, l.key, s.row_first_seen_at, p_starts[l.line]))
                            and d.first_seen_at = s.row_first_seen_at offset 0) d
            where p_redelivered[l.nth] and p_windows[l.scope_nth] > 0
              and coalesce(s.matched, s.key) = l.key and s.status <> 'INVALID' and d.closed_at is null
            union all
            select o.nth, o.first_seen_at, o.window_end, true
            from dedup_own_rows(p_lines, p_redelivered) o where o.closed_by is null
            order by own
        loop
            continue when earlier.window_end is null or earlier.first_seen_at < p_since;
            v_kept[earlier.nth] := earlier.first_seen_at;
            v_ends[earlier.nth] := earlier.window_end;
        end loop;
    end if;

    -- h + 0 and IS NOT DISTINCT FROM leave the planner only the index dedup_ledger_windows.
    select array_agg(x.stored order by l.nth),
           array_agg(case when isfinite(v_kept[l.nth])
                           and ((x.stored)."offset", (x.stored).partition, (x.stored).topic)
                               is distinct from (l."offset", l.partition, l.topic)
                          then '-infinity' else x.window_end end order by l.nth),
           array_agg(isfinite(v_kept[l.nth]) or x.start < p_starts[l.line] + make_interval(secs => l.seconds)
                     order by l.nth)
    into stored, ends, covers
    from unnest(p_lines) l,
         lateral (select dedup_as_row(l.nth, d.ctid, d) as stored, d.window_end,
                         dedup_window_start(d.record_time, d.first_seen_at) as start
                  from dedup_ledger d
                  where d.h + 0 = l.h
                    and d.window_end > case when isfinite(v_kept[l.nth]) then v_ends[l.nth] - c_tick
                                            else p_starts[l.line] end
                    and d.first_seen_at >= p_since and d.first_seen_at < v_until
                    and d.closed_at is null and (d.key, d.scope) is not distinct from (l.key, l.scope)
                    and v_kept[l.nth] in (d.first_seen_at, '-infinity')
                  order by d.window_end limit 1) x
    where p_windows[l.scope_nth] > 0;

    same := array(
        select min(r.ordinality) over (partition by r.place, r.first_seen_at)
        from unnest(stored) with ordinality r
        order by r.ordinality);
end
$$;
