-- Marks, by line, the DRIFT records that are another document than their original. A duplicate
-- registers no key, so as a correction such a record would be NEW again in its next envelope,
-- and as a dropped one it would be lost. There are two cases:
--
--     invoice 1 has the control number 7; invoice 2 reuses it, and has an alias that 1 lacks
--     invoice 1 has the alias as4:a; invoice 2 is matched only by that alias
--
-- A new alias of an envelope shows nothing, because every correction has one. The alias document
-- decides alone, because the others change with a document's versions.
create or replace function dedup_other_documents(p_lines dedup_line[], p_verdicts dedup_verdict[])
returns boolean[]
language plpgsql volatile
as $$
declare
    v_other     boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v_aliases   integer[] := array_fill(0, array[cardinality(p_lines)]); -- per line: its first alias
    v           dedup_verdict;
    v_alias     dedup_line;
    v_known     boolean; -- the original has that alias too
    v_next      integer; -- the line of the record's next alias
    v_original  integer; -- the line of an alias of the original
begin
    -- The lines of aliases come after those of all records.
    for n in reverse cardinality(p_lines) .. 1 loop
        exit when p_lines[n].alias_of is null;
        v_aliases[p_lines[n].line] := n;
    end loop;

    foreach v in array p_verdicts loop
        continue when v.status <> 'DRIFT';

        if p_lines[v.line].kind is not null then -- its primary key decides
            v_other[v.line] :=
                not dedup_same_document(coalesce(v.matched, p_lines[v.line].key), p_lines[v.line].key);
            continue;
        end if;

        -- The second case: only a transmission's key has matched.
        v_other[v.line] := v.row_key is not null and coalesce(dedup_envelope(v.matched), false);

        -- The first case: the original lacks one of the record's aliases.
        v_next := v_aliases[v.line];
        while p_lines[v_next].line = v.line loop
            v_alias := p_lines[v_next];
            v_next := v_next + 1;
            continue when dedup_envelope(v_alias.key);

            if v_alias.key = v.matched then
                v_known := true;
            elsif v.hit > 0 then -- the original is stored
                v_known := exists (select from dedup_ledger d
                                   where d.ctid = any(dedup_places(v_alias.scope, v_alias.key, v.row_first, null))
                                     and d.first_seen_at = v.row_first
                                     and coalesce(d.alias_of, d.key) = coalesce(v.row_key, v_alias.alias_of));
            else -- the original is in this chunk, where equal keys have the same head
                v_known := p_lines[v.head].head = v_alias.head;
                v_original := v_aliases[v.head];
                while p_lines[v_original].line = v.head loop
                    v_known := v_known or p_lines[v_original].head = v_alias.head;
                    v_original := v_original + 1;
                end loop;
            end if;

            v_other[v.line] := not v_known or (v_other[v.line] and v_alias.key not like 'document:%');
            exit when v_alias.key like 'document:%';
        end loop;
    end loop;

    return v_other;
end
$$;
