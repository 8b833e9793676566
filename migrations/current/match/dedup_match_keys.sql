-- Finds what each record is compared with, in a chunk without aliases: its key's live row, or else the first line
-- that has the key, its head. That first line is NEW, and gets no match. A record without a key gets an empty one.
create or replace function dedup_match_keys(p_lines dedup_line[], p_live dedup_row[]) returns dedup_match[]
language plpgsql volatile
as $$
declare
    v_hit integer[] := array_fill(0, array[cardinality(p_lines)]); -- per head: its row in p_live, or 0
begin
    for i in 1 .. cardinality(p_live) loop
        v_hit[p_live[i].nth] := i;
    end loop;

    return array(select row(l.line, l.head, coalesce(v_hit[l.head], 0), null)::dedup_match
                 from dedup_heads(p_lines) l where l.head is distinct from l.line or v_hit[l.head] > 0);
end
$$;
