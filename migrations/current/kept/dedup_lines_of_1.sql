-- Converts the lines of releases 0.2.0 to 0.7.0, and the arrays that they send beside them, to dedup_line_2.
-- Each array has one element per record, or is null.
create or replace function dedup_lines_of_1(
    p_lines dedup_line_1[], p_times timestamptz[], p_clocks boolean[], p_observed boolean[],
    p_on_drift text[], p_revised boolean[]
) returns dedup_line_2[]
language plpgsql immutable
as $$
declare
    v_old   dedup_line_1;
    v_new   dedup_line_2;
    v_lines dedup_line_2[] := '{}';
begin
    foreach v_old in array coalesce(p_lines, '{}') loop
        v_new := v_old; -- copies the fields by position, and leaves the later ones null

        if v_old.reason is not null then
            v_new.reason := nullif(split_part(v_old.reason, '|', 1), '');
            v_new.kind := dedup_document_1(v_old.reason, 'kind');
            v_new.envelope := dedup_document_1(v_old.reason, 'envelope');
            v_new.number := dedup_document_1(v_old.reason, 'number');
            v_new.file := dedup_document_1(v_old.reason, 'file');
            v_new.observed_flows := dedup_document_1(v_old.reason, 'observed');
            v_new.source_name := dedup_document_1(v_old.reason, 'name');
        end if;

        -- A line without a key has its sender in place of a canonical hash.
        if v_old.key is null and v_old.mode = 'raw' then
            v_new.sender := encode(v_old.canonical, 'escape');
            v_new.canonical := null;
        end if;

        v_new.record_time := nullif(p_times[v_old.line], '-infinity');
        v_new.record_clock := p_clocks[v_old.line] is true;
        v_new.observed := p_observed[v_old.line] is true;
        v_new.hash_revised := p_revised[v_old.line] is true;
        v_new.on_drift := coalesce(p_on_drift[v_old.line], 'review');

        v_lines := array_append(v_lines, v_new);
    end loop;

    return v_lines;
end
$$;
