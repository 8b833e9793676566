-- Matches a file whose contents are new with the earlier file that had its transport ID:
--
--     an upload stalls, and half of a CSV file is NEW under the ID 7
--     the whole file follows under the ID 7. It meets the half's row, and so goes to review.
--
-- The ID of a duplicate counts too. The files are visited in poll order, because one that
-- is matched here leaves its own key to the next file with those contents.
create or replace function dedup_match_transfers(
    p_at timestamptz, p_lines dedup_line[], inout stored dedup_row[], inout matches dedup_match[]
)
language plpgsql volatile
as $$
declare
    v_reused   constant text[] := dedup_reused_transfers(p_at, p_lines);
    v_files    integer[];       -- their lines
    v_id_heads integer[];       -- per file: the first line with its transport ID; null unless that is reused
    v_by_line  dedup_match[];
    v_by_id    dedup_match[]; -- per such first line: the row that its ID leads to
    v_row_head integer[];       -- per stored row: the head of its matches
    v_taker    integer[];       -- per head: the line that inserts its key
    v_match    dedup_match;
    v_own      dedup_match;   -- the row of the file's own key; without a head if it has none
    v_row      dedup_row;
    v_hit      integer;
    v_id       integer;
    this       dedup_line;
begin
    if cardinality(v_reused) = 0 then
        return;
    end if;

    select array_agg(x.line order by x.line), array_agg(x.id_head order by x.line) into v_files, v_id_heads
    from (select l.line, case when l.envelope in (select unnest(v_reused))
                              then min(l.line) over (partition by l.scope, l.account, l.envelope) end as id_head
          from unnest(p_lines) l where dedup_is_file(l.kind) and l.head is not null and l.alias_of is null) x;

    foreach v_match in array matches loop
        v_by_line[v_match.line] := v_match;
        v_row_head[v_match.hit] := v_match.head;
    end loop;

    for n in 1 .. coalesce(cardinality(v_files), 0) loop
        this := p_lines[v_files[n]];
        v_id := v_id_heads[n];

        -- Which stored row does its ID lead to?
        v_row := case when v_id = this.line then dedup_transfer_row(p_at, this) end;
        if v_row.key is not null then
            select min(r.ordinality) into v_hit from unnest(stored) with ordinality r
            where r.place = v_row.place and r.first_seen_at = v_row.first_seen_at;
            if v_hit is null then
                stored := array_append(stored, v_row);
                v_hit := cardinality(stored);
            end if;
            v_by_id[v_id] := row(null, null, v_hit, v_row.key)::dedup_match;
        end if;

        -- A row of its own contents comes first, but a redelivery stays with the row that its event names.
        v_match := v_by_line[this.line];
        if v_by_id[v_id].hit > 0 and exists (
            select from dedup_event_of(
                this.scope, this.key, this.payload, this.topic, this.partition, this.epoch, this."offset") e
            where e.row_key = v_by_id[v_id].matched and e.matched is distinct from v_match.matched)
        then
            v_own := null;
        elsif v_match.hit > 0 then
            v_own := v_match;
        elsif v_match.matched is not null and v_by_line[v_match.head].line is null then -- an alias of a NEW line
            v_own := v_match;
        else
            if v_by_id[v_id].hit is null or this.kind = 'file.copy' then -- whose contents are not new
                v_taker[this.head] := coalesce(v_taker[this.head], this.line);
            end if;
            v_own := row(this.line, v_taker[this.head], 0, null);
        end if;

        if v_own.head is null then
            v_match := v_by_id[v_id];
            v_match.line := this.line;
            if v_match.hit > 0 then
                v_row_head[v_match.hit] := coalesce(v_row_head[v_match.hit], this.line);
                v_match.head := v_row_head[v_match.hit];
            end if;
            v_by_line[this.line] := v_match;
            continue;
        end if;

        v_by_line[this.line] := case when v_own.hit > 0 or v_own.head <> this.line then v_own end; -- or it is NEW
        if v_id is not null and v_by_id[v_id].hit is null then
            v_by_id[v_id] := row(null, v_own.head, v_own.hit, this.key)::dedup_match;
        end if;
    end loop;

    matches := array(select m from unnest(v_by_line) m where m.line is not null);
end
$$;
