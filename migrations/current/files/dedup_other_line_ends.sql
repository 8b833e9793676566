-- Returns per record the key that its file has with or without its last line end, if it has that alias.
-- The lines of aliases come after those of all records.
create or replace function dedup_other_line_ends(p_lines dedup_line[]) returns text[]
language plpgsql immutable
as $$
declare
    l      dedup_line;
    v_keys text[] := array_fill(null::text, array[cardinality(p_lines)]);
begin
    for n in reverse cardinality(p_lines) .. 1 loop
        l := p_lines[n];
        exit when l.alias_of is null;

        if l.key like 'file:%' and l.enclosed is not true then
            v_keys[l.line] := l.key;
        end if;
    end loop;

    return v_keys;
end
$$;
