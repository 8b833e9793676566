-- Finds the row of each record under window_clock: record, in place of dedup_live_rows. There a record's own
-- timestamp selects its window, so one chunk can hold many windows of one key. With a window of 10, in poll order:
--
--     k at 0    NEW, and opens the window 0 to 10
--     k at 5    a duplicate of k at 0
--     k at 12   NEW, and opens the window 12 to 22
--     k at 3    a duplicate of k at 0
--
-- The later steps take lines with the same head for copies of one message. A head is the index of the first such
-- line, and so far all lines of a key share one. This gives each window its own: 1, 1, 3, 1 in the example.
--
--   p_windows, p_since, p_starts  see dedup_record_clock
--   p_expired  from dedup_redelivery; these records insert no row
--   p_later    date every new row after p_at; see ledger.Result.Succeeds
--
--   lines   p_lines with the new heads
--   stored  the stored rows that records are compared with; nth is the head
--   firsts  per record: first_seen_at of the rows that it inserts. Events name a row by key and
--           first_seen_at, so the rows of one key are a microsecond apart.
--   ends    per record: the end of its own window; -infinity on the ledger's clock
create or replace function dedup_record_windows(
    p_at timestamptz, p_since timestamptz, p_windows integer[], p_lines dedup_line[], p_starts timestamptz[],
    p_redelivered boolean[], p_expired dedup_row[], p_later boolean,
    out lines dedup_line[], out stored dedup_row[], out firsts timestamptz[], out ends timestamptz[]
)
language plpgsql volatile
as $$
declare
    c_tick          constant interval := interval '1 microsecond';
    c_zeros         constant integer[] := array_fill(0, array[cardinality(p_lines)]); -- an index of 0 means none
    c_expired       constant integer[] := array(select e.nth from unnest(p_expired) e);

    -- The stored rows; see dedup_window_rows.
    v_rows          dedup_row[];
    v_row_ends      timestamptz[];
    v_covers        boolean[];
    v_same          integer[];
    v_row_of_line   integer[] := c_zeros;
    v_head_of_row   integer[] := c_zeros;

    -- The lines that open a window form one linked list per key, from the latest window to the earliest. A key is
    -- identified by its head in p_lines. In the example, v_last_opener[1] = 3 and v_opener_before[3] = 1.
    v_last_opener   integer[] := c_zeros; -- per key
    v_opener_before integer[] := c_zeros; -- per line in a list
    v_next_opener   integer[] := c_zeros; -- per line: the opener of the first window that ends after its time
    v_newest        timestamptz[];        -- per key: first_seen_at of the row inserted last

    v_record        integer;
    v_record_lines  integer[];
    v_is_new        boolean;
    v_nth           integer; -- the index of v_line
    v_line          dedup_line;
    v_next          dedup_line;
    v_opener        integer;
    v_row           integer; -- an index in v_rows
    v_key           integer;
    v_new_head      integer; -- null if the line lies in no known window
begin
    lines := p_lines;
    stored := '{}';
    firsts := array_fill(case when p_later then p_at + c_tick else p_at end, array[cardinality(p_starts)]);
    ends := array(
        select case when p_windows[x.scope_nth] > 0 then p_starts[x.line] + make_interval(secs => x.seconds)
                    else '-infinity' end
        from unnest(p_lines) x where x.nth = x.line);

    select * into v_rows, v_row_ends, v_covers, v_same
    from dedup_window_rows(p_at, p_since, p_windows, p_lines, p_starts, p_redelivered);
    for i in 1 .. coalesce(cardinality(v_rows), 0) loop
        v_row_of_line[v_rows[i].nth] := i;
    end loop;

    -- A key that has no stored row and occurs once keeps its head.
    for v_record, v_record_lines in
        select x.line, array_agg(x.nth) from unnest(p_lines) x
        where p_windows[x.scope_nth] > 0
          and (v_row_of_line[x.nth] > 0
               or (x.head in (select y.head from unnest(p_lines) y where y.head <> y.nth)) is true)
        group by x.line order by x.line
    loop
        v_is_new := v_record <> all(c_expired);
        foreach v_nth in array v_record_lines loop
            v_line := p_lines[v_nth];

            -- Of the windows that this chunk has opened, find the first that ends after the record's time.
            v_opener := v_last_opener[v_line.head];
            while v_opener > 0 and ends[p_lines[v_opener].line] > p_starts[v_record] loop
                v_next_opener[v_nth] := v_opener;
                v_opener := v_opener_before[v_opener];
            end loop;
            v_next := p_lines[v_next_opener[v_nth]];

            -- Choose between that window and the stored row. A redelivered record keeps the row that it made.
            -- Otherwise the one that ends first counts.
            v_row := v_row_of_line[v_nth];
            v_new_head := null;
            if v_row > 0 and (v_rows[v_row]."offset", v_rows[v_row].epoch, v_rows[v_row].partition, v_rows[v_row].topic)
                             = (v_line."offset", v_line.epoch, v_line.partition, v_line.topic) then
                ends[v_record] := v_row_ends[v_row];
            elsif v_next_opener[v_nth] > 0 and (v_row = 0 or ends[v_next.line] < v_row_ends[v_row]) then
                v_row := 0;
                if p_starts[v_next.line] < ends[v_record] then -- the two windows overlap
                    v_new_head := v_next.nth;
                end if;
            end if;

            -- The first line that meets a stored row becomes its head.
            if v_row > 0 and v_covers[v_row] then
                if v_head_of_row[v_same[v_row]] = 0 then
                    v_head_of_row[v_same[v_row]] := v_nth;
                    stored := stored || v_rows[v_row];
                end if;
                v_new_head := v_head_of_row[v_same[v_row]];
            end if;

            v_is_new := v_is_new and v_new_head is null;
            if coalesce(v_new_head, v_nth) <> v_line.head then
                lines[v_nth].head := coalesce(v_new_head, v_nth);
            end if;
        end loop;
        continue when not v_is_new;

        -- The record is NEW. Date its rows after the earlier ones of their keys.
        foreach v_nth in array v_record_lines loop
            firsts[v_record] := greatest(firsts[v_record], v_newest[p_lines[v_nth].head] + c_tick);
        end loop;

        -- Each of its lines opens a window, and joins the list of its key.
        foreach v_nth in array v_record_lines loop
            v_key := p_lines[v_nth].head;
            v_newest[v_key] := firsts[v_record];
            if v_next_opener[v_nth] = 0 then -- as the latest window
                v_opener_before[v_nth] := v_last_opener[v_key];
                v_last_opener[v_key] := v_nth;
            else -- just before the next one
                v_opener_before[v_nth] := v_opener_before[v_next_opener[v_nth]];
                v_opener_before[v_next_opener[v_nth]] := v_nth;
            end if;
        end loop;
    end loop;
end
$$;
