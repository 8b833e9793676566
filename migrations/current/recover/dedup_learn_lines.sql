-- A step of dedup_learn: returns a line for each key of the outputs in clean, with the fields that
-- dedup_close_items reads.
create or replace function dedup_learn_lines(p_outputs dedup_output[]) returns dedup_line[]
language plpgsql immutable
as $$
declare
    o       dedup_output;
    l       dedup_line;
    v_key   text;
    v_lines dedup_line[] := '{}';
begin
    foreach o in array p_outputs loop
        continue when (o.status = 'NEW' or o.reason = 'correction' or o.observed) is not true;

        l.line := o.line;
        l.topic := o.topic;
        l.partition := o.partition;
        l."offset" := o."offset";
        l.account := o.account;
        l.scope := o.scope;
        l.payload := o.payload;
        l.mode := o.mode;
        l.canonical := o.canonical;
        l.observed := o.observed is true;

        foreach v_key in array o.key || o.aliases loop
            l.key := v_key;
            l.alias_of := nullif(o.key, v_key);
            v_lines := array_append(v_lines, l); -- in place, unlike ||
        end loop;
    end loop;

    return v_lines;
end
$$;
