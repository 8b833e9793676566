-- Returns, per line, whether an earlier line of the chunk is a copy from the same feed and at most six hours away.
-- dedup_loops_in_ledger asks the same of the stored copies, so the ends of a chunk change no verdict.
create or replace function dedup_loops_in_chunk(
    p_at timestamptz, p_lines dedup_line[], p_verdicts dedup_verdict[]
) returns boolean[]
language plpgsql volatile
as $$
declare
    c_pause   constant interval := dedup_loop_pause();
    v_uploads boolean[] := array_fill(true, array[cardinality(p_lines)]); -- a line without a verdict is NEW
    v_loops   boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v         dedup_verdict;
    n         integer;
begin
    foreach v in array p_verdicts loop
        v_uploads[v.line] := v.status = 'NEW' or v.reason in ('drift.equal_file', 'feed.repeats')
            or v.row_key is null and dedup_is_upload(v.reason);
    end loop;

    foreach n in array array(
        with copies as materialized (
            select l.line, l.feed, l.canonical, coalesce(l.record_time, p_at) as time,
                   max(coalesce(l.record_time, p_at)) over earlier as latest
            from unnest(p_lines) l
            where l.feed is not null and v_uploads[l.line]
            window earlier as (
                partition by l.feed, l.canonical order by l.line rows between unbounded preceding and 1 preceding))
        select c.line from copies c
        where case
            when c.latest is null or c.time > c.latest + c_pause then false
            when c.time >= c.latest - c_pause then true
            else exists ( -- the timestamps are out of order
                select from copies e
                where e.line < c.line and e.feed = c.feed and e.canonical = c.canonical
                  and e.time between c.time - c_pause and c.time + c_pause) end)
    loop
        v_loops[n] := true;
    end loop;

    return v_loops;
end
$$;
