-- Returns the stored rows of a chunk's keys, on either clock. It closes the rows that must not hold a record back:
-- orphans, and withdrawn API requests with the record's payload. An orphan is a live row whose record lies in a gap,
-- and so never reaches clean. The two clocks are the ledger's, and the records' under window_clock: record.
--
--   p_windows  see dedup_live_rows
--   p_expired  from dedup_redelivery
--   p_record_windows, p_starts, p_since, p_mixed  see dedup_record_clock; null without the records' clock
--
--   has_aliases          one of the lines or rows is an alias
--   orphans              the lines that closed an orphan
--   lines, firsts, ends  see dedup_record_windows; null without the records' clock
create or replace function dedup_find_rows(
    p_at timestamptz, p_lines dedup_line[], p_windows integer[], p_redelivered boolean[], p_expired dedup_row[],
    p_record_windows integer[], p_starts timestamptz[], p_since timestamptz, p_mixed boolean,
    out stored dedup_row[], out has_aliases boolean, out orphans integer[],
    out lines dedup_line[], out firsts timestamptz[], out ends timestamptz[]
)
language plpgsql volatile
as $$
declare
    on_record_clock constant boolean := p_record_windows is not null;
    has_gaps        boolean; -- a row comes from a topic with a gap
    has_requests    boolean; -- a row does not come from Kafka
    v_timed         dedup_row[];
    v_replaced      boolean;
    v_closed        integer[];
begin
    has_aliases := p_lines[cardinality(p_lines)].alias_of is not null;

    loop
        stored := dedup_live_rows(p_at, p_lines, p_windows);
        if on_record_clock then
            select * into lines, v_timed, firsts, ends
            from dedup_record_windows(
                p_at, p_since, p_record_windows, p_lines, p_starts, p_redelivered, p_expired, p_mixed);
            stored := stored || v_timed;
        end if;
        exit when cardinality(stored) = 0;

        select has_aliases or bool_or(x.aliases),
               bool_or(exists (select from dedup_gap g where g.topic_id = x.topic)),
               bool_or(x.topic is null)
        into has_aliases, has_gaps, has_requests
        from (select r.topic, bool_or(r.alias_of is not null) as aliases from unnest(stored) r group by r.topic) x;

        if has_requests then
            select bool_or(dedup_replace_withdrawn(l.scope, r.key, coalesce(l.canonical, l.payload), null, p_at))
            into v_replaced
            from unnest(stored) r, lateral (select (p_lines[r.nth]).*) l
            where r.attempt like '% (given back)' and p_redelivered[l.line] is not true;
            continue when v_replaced;
        end if;
        exit when not has_gaps;

        select * into stored, v_closed from dedup_close_orphans(p_at, coalesce(lines, p_lines), p_expired, stored);
        orphans := orphans || v_closed;

        -- On the records' clock, the record that replaces an orphan moves the windows after it.
        exit when v_closed is null or not on_record_clock;
    end loop;
end
$$;
