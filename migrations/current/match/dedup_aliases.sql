-- Returns per record its aliases, separated by spaces. It is null if no record has any.
-- The lines of aliases come after those of all records, so it reads backwards until it meets a record's own line.
create or replace function dedup_aliases(p_lines dedup_line[]) returns text[]
language plpgsql immutable
as $$
declare
    l      dedup_line;
    v_keys text[];
begin
    for n in reverse cardinality(p_lines) .. 1 loop
        l := p_lines[n];
        exit when l.alias_of is null;

        v_keys := coalesce(v_keys, array_fill(null::text, array[l.line]));
        v_keys[l.line] := concat_ws(' ', l.key, v_keys[l.line]);
    end loop;

    return v_keys;
end
$$;
