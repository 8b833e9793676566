-- Prepares a chunk's scopes that have records under window_clock: record. It reads each record's
-- time, and moves rows that its keys have on the ledger's clock to the records' clock.
--
--   p_windows  per scope: its longest window in the chunk, or 0 if it has no such record
--
--   starts     per record: its time, or p_at if it lacks record_clock
--   since      no row that was first seen earlier can be the original of one of them
--   mixed      a scope may still have live rows on the ledger's clock
--
-- Only the hash index finds such rows, and it returns every row that the key ever had. So
-- dedup_scope.ledger_until says when the last of them ends, and later records skip the search.
create or replace function dedup_record_clock(
    p_at timestamptz, p_scopes text[], p_windows integer[], p_lines dedup_line[],
    out starts timestamptz[], out since timestamptz, out mixed boolean
)
language plpgsql volatile
as $$
declare
    v_until   timestamptz[]; -- per scope: when its last row on the ledger's clock ends
    v_longest integer[];     -- per scope: its longest window ever
begin
    starts := array(
        select case when l.record_clock then dedup_window_start(l.record_time, p_at) else p_at end
        from unnest(p_lines) l
        where l.nth = l.line);

    update dedup_scope s
    set max_window = greatest(s.max_window, x.seconds),
        ledger_until = case
            when s.ledger_until is not null then s.ledger_until
            when s.max_window = 0 then '-infinity'
            else p_at + make_interval(secs => s.max_window) end
    from unnest(p_scopes, p_windows) x (scope, seconds)
    where s.scope = x.scope and x.seconds > 0 and (s.ledger_until is null or s.max_window < x.seconds);

    -- In a scope that the API used first, its fast paths insert rows without resetting ledger_until.
    select array_agg(case when s.gate = dedup_gate_api() then 'infinity' else s.ledger_until end order by x.nth),
           array_agg(s.max_window order by x.nth)
    into v_until, v_longest
    from unnest(p_scopes) with ordinality x (scope, nth) join dedup_scope s on s.scope = x.scope;

    select min(starts[l.line] - make_interval(secs => v_longest[l.scope_nth])) - interval '1 hour',
           bool_or(starts[l.line] < v_until[l.scope_nth])
    into since, mixed
    from unnest(p_lines) l
    where p_windows[l.scope_nth] > 0;

    if mixed then
        update dedup_ledger d
        set window_end = dedup_window_end(d.record_time, d.first_seen_at, d.expires_at),
            expires_at = greatest(dedup_window_end(d.record_time, d.first_seen_at, d.expires_at),
                                  d.first_seen_at + interval '1 microsecond')
        from (select l.h, l.scope, l.key, min(starts[l.line]) as start from unnest(p_lines) l
              where p_windows[l.scope_nth] > 0 and starts[l.line] < v_until[l.scope_nth]
              group by 1, 2, 3) x
        where d.h = x.h and d.first_seen_at >= since and (d.key, d.scope) is not distinct from (x.key, x.scope)
          and d.window_end is null and d.closed_at is null and d.expires_at > x.start;
    end if;
end
$$;
