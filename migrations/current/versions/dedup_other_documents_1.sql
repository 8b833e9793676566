-- Marks, by line, the DRIFT records that are another document than their original. A duplicate
-- registers no key, so as a correction such a record would be NEW again in its next envelope,
-- and as a dropped one it would be lost. There are two cases:
--
--     invoice 1 has the control number 7; invoice 2 reuses it, and has an alias that 1 lacks
--     invoice 1 has the alias as4:a; invoice 2 is matched only by that alias
--
-- A new alias of an envelope shows nothing, because every correction has one. The alias document
-- decides alone, because the others change with a document's versions.
create or replace function dedup_other_documents_1(p_lines dedup_line_2[], p_verdicts dedup_verdict_1[])
returns boolean[]
language plpgsql volatile
as $$
declare
    v_other     boolean[] := array_fill(false, array[cardinality(p_lines)]);
    v_aliases   integer[] := array_fill(0, array[cardinality(p_lines)]); -- per line: its first alias
    v           dedup_verdict_1;
    a           dedup_line_2;
    v_known     boolean;
    i           integer;
    k           integer;
begin
    for n in reverse cardinality(p_lines) .. 1 loop
        exit when p_lines[n].alias_of is null;
        v_aliases[p_lines[n].line] := n;
    end loop;

    foreach v in array p_verdicts loop
        continue when v.status <> 'DRIFT';

        if p_lines[v.line].kind is not null then -- its primary key decides
            v_other[v.line] :=
                not dedup_same_document_1(coalesce(v.matched, p_lines[v.line].key), p_lines[v.line].key);
            continue;
        end if;

        v_other[v.line] := v.row_key is not null and coalesce(dedup_envelope_1(v.matched), false);
        i := v_aliases[v.line];
        while p_lines[i].line = v.line loop
            a := p_lines[i];
            i := i + 1;
            continue when dedup_envelope_1(a.key);

            -- Does the original have this alias too?
            if a.key = v.matched then
                v_known := true;
            elsif v.hit > 0 then
                v_known := exists (select from dedup_ledger d
                                   where d.ctid = any(dedup_places_1(a.scope, a.key, v.row_first, null))
                                     and d.first_seen_at = v.row_first
                                     and coalesce(d.alias_of, d.key) = coalesce(v.row_key, a.alias_of));
            else -- the original is in this chunk
                v_known := p_lines[v.head].head = a.head;
                k := v_aliases[v.head];
                while p_lines[k].line = v.head loop
                    v_known := v_known or p_lines[k].head = a.head;
                    k := k + 1;
                end loop;
            end if;

            v_other[v.line] := not v_known or v_other[v.line] and a.key not like 'document:%';
            exit when a.key like 'document:%';
        end loop;
    end loop;

    return v_other;
end
$$;
