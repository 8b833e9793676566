-- Finds the ended rows of the documents that have no live one, and are dated before that row's end:
--
--     order 7 of 1 March passes, and its row ends on 30 April
--     order 7 of 1 March comes again in May, and meets that row
--     an order 7 of 2 May is NEW, because the partner has used the number again
--
-- Only a date that is over a week old makes it look, so that most documents cost nothing. An ended row can be neither
-- rejected nor reopened, so its copies are never SEEN; see dedup_mark_neighbors.
--
--   late    the records that have such a row. All three results are null if there are none.
--   lines   p_lines, where the copies of an ended row no longer share their head with the key's other lines
--   stored  p_stored and those rows
create or replace function dedup_find_ended(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[],
    out late integer[], out lines dedup_line[], out stored dedup_row[]
)
language plpgsql volatile
as $$
declare
    c_old     constant text := to_char((p_at - interval '7 days') at time zone 'UTC', 'YYYY-MM-DD');
    c_longest constant interval := interval '400 days';
    v_old     integer[];   -- the heads with an old date and without a row
    v_from    timestamptz; -- with v_until: when their ended rows can have begun
    v_until   timestamptz;
    v_found   bigint[];
    v_heads   integer[];   -- per line: its head before this step
    v_head    integer;     -- of the key's lines after the copies
    v_row     dedup_row;
    this      dedup_line;
    v_first   integer;
    n         integer;
begin
    select array_agg(l.nth),
           min(l.issued)::timestamp at time zone 'UTC' - make_interval(secs => max(l.seconds)),
           p_at - make_interval(secs => min(l.seconds)) + interval '1 hour'
    into v_old, v_from, v_until
    from (select (z).nth, (z).issued, (z).seconds from (select unnest(p_lines) as z) a
          where (z).issued < c_old and (z).head = (z).nth and (z).held_as is null offset 0) l
    where (l.nth in (select s.nth from unnest(p_stored) s)) is not true;
    v_from := greatest(v_from, p_at - c_longest);

    -- A young ledger has no such month.
    if v_old is null or not exists (
        select from generate_series(
            date_trunc('month', v_from at time zone 'UTC'), v_until at time zone 'UTC', '1 month') m
        where to_regclass('public.dedup_ledger' || to_char(m, '_YYYY_MM')) is not null)
    then
        return;
    end if;

    select dedup_candidates(
        array_agg(p_lines[x].scope), array_agg(p_lines[x].key), array_agg(p_lines[x].h), v_from, v_until)
    into v_found from unnest(v_old) x;

    foreach v_first in array array(
        select x from unnest(v_old) x where (p_lines[x].h in (select unnest(v_found))) is true)
    loop
        v_row := dedup_ended_row(p_at, v_from, v_until, p_lines[v_first]);
        continue when v_row.key is null;
        p_stored := p_stored || v_row;

        -- The first line that is no such copy inserts a row, which all later ones meet.
        v_heads := coalesce(v_heads, array(select (unnest(p_lines)).head));
        v_head := null;
        foreach n in array array_positions(v_heads, v_first) loop
            this := p_lines[n];
            if v_head is null and this.issued < c_old and this.issued::timestamp at time zone 'UTC' < v_row.expires_at
            then
                late := late || this.line;
            else
                v_head := coalesce(v_head, n);
                p_lines[n].head := v_head;
            end if;
        end loop;
    end loop;

    if late is not null then
        lines := p_lines;
        stored := p_stored;
    end if;
end
$$;
