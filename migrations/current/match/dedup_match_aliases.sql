-- Matches records that may have several rows: through aliases, or an expired row of their
-- own (p_expired). It goes in poll order, because keys form chains:
--
--     A (p1, a1) is NEW
--     B (p2, a1) is a duplicate of A, so p2 stays free
--     C (p2) is NEW
--
-- A record gets its expired row, or else its earlier match, or else the row of its first
-- known key: the primary key, then the aliases in order. A later key takes precedence if only
-- its message has the record's payload, as when a known invoice reuses another's control number.
-- That includes what earlier lines are about to deliver, by on_drift or observe mode.
-- If neither has it, the alias document takes precedence: the record is a version of that message.
--
-- A package never matches by the key of a PDF that it encloses, because many packages share the terms of sale.
--
-- Only keys that are stored or occur twice are visited; a record without such a key is NEW.
create or replace function dedup_match_aliases(
    p_gate smallint, p_lines dedup_line[], p_redelivered boolean[], p_live dedup_row[], p_expired dedup_row[],
    out stored dedup_row[], out matches dedup_match[]
)
language plpgsql volatile
as $$
declare
    v_hit     integer[] := array_fill(0, array[cardinality(p_lines)]); -- per head: its live row
    v_taker   integer[] := v_hit; -- per head: the line that inserts it
    v_same    integer[];          -- per row: the first index of the same primary row
    v_first   integer[];          -- per row: the first line that matched it
    v_earlier dedup_match[];    -- per line
    v_passed  bytea[] := '{}';    -- the versions of earlier duplicates under on_drift: pass
    v_watched bytea[] := '{}';    -- and in observe mode

    v_keys    integer[];          -- the visited keys, as indexes into p_lines
    v_lines   integer[];          -- per visited key
    v_heads   integer[];

    v_line    integer;            -- the current record
    v_record  dedup_line;
    v_from    integer;            -- its range of the visited keys
    v_to      integer := 0;
    v_key     integer;            -- the head of one of them
    v_match   dedup_match;      -- the best so far
    v_other   dedup_match;      -- that of v_key
    v_version bytea;

    same_message   boolean;
    names_document boolean;
    about_to_pass  boolean;
    through_alias  boolean;
begin
    matches := '{}';
    stored := dedup_primary_rows(p_lines, p_live || p_expired);
    v_same := array(
        select min(s.ordinality) over (partition by s.place, s.first_seen_at)
        from unnest(stored) with ordinality s
        order by s.ordinality);
    for n in 1 .. cardinality(p_live) loop
        v_hit[stored[n].nth] := n;
    end loop;

    -- A redelivered record keeps its earlier match, or its own expired row.
    if p_redelivered is not null then
        foreach v_match in array dedup_earlier_matches(p_gate, p_lines, p_redelivered, stored, v_hit) loop
            v_earlier[v_match.line] := v_match;
        end loop;
    end if;
    for n in cardinality(p_live) + 1 .. cardinality(stored) loop
        v_earlier[stored[n].nth] := row(stored[n].nth, null, n, null)::dedup_match;
    end loop;

    -- Not a loop over the query: its cursor would flatten p_lines, and each subscript would scan them.
    with visited (nth) as (
        select unnest(array[y.nth, y.head])
        from (select (z).nth, (z).head from (select unnest(p_lines) as z) a offset 0) y
        where y.head is distinct from y.nth
        union
        select s.nth from unnest(stored) s
    )
    select array_agg(x.nth order by x.line, x.nth),
           array_agg(x.line order by x.line, x.nth),
           array_agg(x.head order by x.line, x.nth)
    into v_keys, v_lines, v_heads
    from (select u.nth, p_lines[u.nth].line, p_lines[u.nth].head from visited u where u.nth is not null offset 0) x;

    while v_to < cardinality(v_keys) loop
        v_from := v_to + 1;
        v_line := v_lines[v_from];
        while v_lines[v_to + 1] = v_line loop
            v_to := v_to + 1;
        end loop;

        -- Without an earlier match, choose among the record's known keys.
        v_match := coalesce(v_earlier[v_line], row(v_line, null, 0, null)::dedup_match);
        for n in v_from .. case when v_match.hit = 0 then v_to else 0 end loop
            v_key := v_heads[n];
            continue when v_key is null or v_hit[v_key] + v_taker[v_key] = 0 or p_lines[v_keys[n]].enclosed;
            v_other := row(v_line, v_taker[v_key], v_hit[v_key], null);

            if v_match.head is not null then
                same_message := v_match.head = v_other.head
                    and v_same[v_match.hit] is not distinct from v_same[v_other.hit];
                continue when same_message;

                -- The earlier key stays if its message has the payload.
                v_record := p_lines[v_line];
                v_version := dedup_version(coalesce(v_same[v_match.hit], -v_match.head), v_record);
                exit when dedup_has_payload(v_record, stored[v_match.hit], p_lines[v_match.head])
                    or v_version = any(v_watched);

                v_version := dedup_version(coalesce(v_same[v_other.hit], -v_other.head), v_record);
                names_document := p_lines[v_keys[n]].key like 'document:%';
                about_to_pass := v_version = any(v_watched)
                    or not dedup_envelope(p_lines[v_keys[n]].key) and v_version = any(v_passed);
                continue when not (names_document or about_to_pass
                    or dedup_has_payload(v_record, stored[v_other.hit], p_lines[v_other.head]));
            end if;

            v_match := v_other;
            through_alias := v_keys[n] > v_line
                or stored[v_match.hit].alias_of is not null
                or p_lines[v_match.head].head <> v_key;
            if through_alias then
                v_match.matched := p_lines[v_keys[n]].key;
            end if;
        end loop;

        -- All records of one stored row get the same head.
        if v_match.hit > 0 then
            v_match.hit := v_same[v_match.hit];
            v_match.head := coalesce(v_first[v_match.hit], v_line);
            v_first[v_match.hit] := v_match.head;
        end if;

        if v_match.head is not null then -- a duplicate
            matches := matches || v_match;
            continue when not p_lines[v_line].observed and p_lines[v_line].on_drift not in ('pass', 'declared');

            v_version := dedup_version(coalesce(v_same[v_match.hit], -v_match.head), p_lines[v_line]);
            if p_lines[v_line].observed then
                v_watched := array_append(v_watched, v_version);
            else
                v_passed := array_append(v_passed, v_version);
            end if;
        elsif v_heads[v_from] is null then -- a record without a key
            matches := matches || v_match;
        else -- a NEW record takes its keys
            foreach v_key in array v_heads[v_from : v_to] loop
                if v_hit[v_key] + v_taker[v_key] = 0 then -- that of an enclosed PDF may be taken
                    v_taker[v_key] := v_line;
                end if;
            end loop;
        end if;
    end loop;
end
$$;
