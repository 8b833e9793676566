-- Returns the first fields of each line. It is for the steps that read every line of every chunk: unnest in a FROM
-- clause would first copy all the lines. The planner inlines it.
create or replace function dedup_heads(p_lines dedup_line[])
returns table (nth integer, line integer, head integer, scope_nth integer, h bigint)
language sql immutable
as $$
    select (x.l).nth, (x.l).line, (x.l).head, (x.l).scope_nth, (x.l).h from (select unnest(p_lines) as l offset 0) x
$$;
