-- Takes the place of dedup_live_rows_1 on the records' clock, where one chunk can hold many
-- windows of a key. It gives the lines of each window a head of their own, so that the later
-- steps treat the windows like different keys. It goes in poll order; with a window of 10:
--
--     k at 0 is NEW, k at 5 gets its head
--     k at 12 is NEW and its own head, k at 3 gets the first head
--
--   p_windows, p_since, p_starts  see dedup_record_clock_1
--   p_expired  from dedup_redelivery_1; these records insert no row
--   p_later    date every new row after p_at; see ledger.Result.Succeeds
--
--   lines   p_lines with the new heads
--   stored  the stored rows that records are compared with; nth is the head
--   firsts  per record: first_seen_at of the rows that it inserts. Events name a row by key and
--           first_seen_at, so the rows of one key are a microsecond apart.
--   ends    per record: the end of its own window; -infinity on the ledger's clock
create or replace function dedup_record_windows_1(
    p_at timestamptz, p_since timestamptz, p_windows integer[], p_lines dedup_line_2[], p_starts timestamptz[],
    p_redelivered boolean[], p_expired dedup_row_1[], p_later boolean,
    out lines dedup_line_2[], out stored dedup_row_1[], out firsts timestamptz[], out ends timestamptz[]
)
language plpgsql volatile
as $$
declare
    c_tick   constant interval := interval '1 microsecond';
    v_known  constant integer[] := array(select e.nth from unnest(p_expired) e);
    v_rows   dedup_row_1[];
    v_ends   timestamptz[];
    v_covers boolean[];
    v_same   integer[];
    v_hit    integer[] := array_fill(0, array[cardinality(p_lines)]); -- per key: its index in v_rows
    v_head   integer[] := v_hit; -- per index in v_rows: the row's head
    v_last   integer[] := v_hit; -- per old head: the key that inserts the row that ends last
    v_before integer[] := v_hit; -- per such key: the one whose row ends before its own
    v_next   integer[] := v_hit; -- per key: the one that inserts the first row to end after its time
    v_newest timestamptz[];      -- per old head: first_seen_at of the row inserted last
    v_line   integer;
    v_keys   integer[];
    v_new    boolean;
    v_to     integer;
    l        dedup_line_2;
    n        dedup_line_2;
    k        integer;
    c        integer;
begin
    lines := p_lines;
    stored := '{}';
    firsts := array_fill(case when p_later then p_at + c_tick else p_at end, array[cardinality(p_starts)]);
    ends := array(
        select case when p_windows[x.scope_nth] > 0 then p_starts[x.line] + make_interval(secs => x.seconds)
                    else '-infinity' end
        from unnest(p_lines) x where x.nth = x.line);

    select * into v_rows, v_ends, v_covers, v_same
    from dedup_window_rows_1(p_at, p_since, p_windows, p_lines, p_starts, p_redelivered);
    for i in 1 .. coalesce(cardinality(v_rows), 0) loop
        v_hit[v_rows[i].nth] := i;
    end loop;

    -- A key that has no stored row and occurs once keeps its head.
    for v_line, v_keys in
        select x.line, array_agg(x.nth) from unnest(p_lines) x
        where p_windows[x.scope_nth] > 0
          and (v_hit[x.nth] > 0
               or (x.head in (select y.head from unnest(p_lines) y where y.head <> y.nth)) is true)
        group by x.line order by x.line
    loop
        v_new := v_line <> all(v_known);
        foreach k in array v_keys loop
            l := p_lines[k];

            -- Find the first of the chunk's rows that ends after the record's time.
            c := v_last[l.head];
            while c > 0 and ends[p_lines[c].line] > p_starts[v_line] loop
                v_next[k] := c;
                c := v_before[c];
            end loop;
            n := p_lines[v_next[k]];

            -- The record's own stored row counts, and otherwise the row that ends first.
            c := v_hit[k];
            v_to := null;
            if c > 0 and (v_rows[c]."offset", v_rows[c].epoch, v_rows[c].partition, v_rows[c].topic)
                         = (l."offset", l.epoch, l.partition, l.topic) then
                ends[v_line] := v_ends[c];
            elsif v_next[k] > 0 and (c = 0 or ends[n.line] < v_ends[c]) then
                c := 0;
                if p_starts[n.line] < ends[v_line] then
                    v_to := n.nth;
                end if;
            end if;

            -- The first line that meets a stored row becomes its head.
            if c > 0 and v_covers[c] then
                if v_head[v_same[c]] = 0 then
                    v_head[v_same[c]] := k;
                    stored := stored || v_rows[c];
                end if;
                v_to := v_head[v_same[c]];
            end if;

            v_new := v_new and v_to is null;
            if coalesce(v_to, k) <> l.head then
                lines[k].head := coalesce(v_to, k);
            end if;
        end loop;
        continue when not v_new;

        -- The record is NEW. Date its rows, and link each into the list of its key.
        foreach k in array v_keys loop
            firsts[v_line] := greatest(firsts[v_line], v_newest[p_lines[k].head] + c_tick);
        end loop;
        foreach k in array v_keys loop
            c := p_lines[k].head;
            v_newest[c] := firsts[v_line];
            if v_next[k] = 0 then
                v_before[k] := v_last[c];
                v_last[c] := k;
            else
                v_before[k] := v_before[v_next[k]];
                v_before[v_next[k]] := k;
            end if;
        end loop;
    end loop;
end
$$;
