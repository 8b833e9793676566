-- A step of dedup_learn_7: returns a line for each key of an output, with the fields that dedup_close_items_1 reads.
create or replace function dedup_learn_lines_1(p_output dedup_output_1) returns dedup_line_2[]
language plpgsql immutable
as $$
declare
    l       dedup_line_2;
    v_key   text;
    v_lines dedup_line_2[];
begin
    l.line := p_output.line;
    l.topic := p_output.topic;
    l.partition := p_output.partition;
    l."offset" := p_output."offset";
    l.account := p_output.account;
    l.scope := p_output.scope;
    l.payload := p_output.payload;
    l.mode := p_output.mode;
    l.canonical := p_output.canonical;
    l.observed := p_output.observed is true;

    foreach v_key in array p_output.key || p_output.aliases loop
        l.key := v_key;
        l.alias_of := nullif(p_output.key, v_key);
        v_lines := array_append(v_lines, l);
    end loop;

    return v_lines;
end
$$;
