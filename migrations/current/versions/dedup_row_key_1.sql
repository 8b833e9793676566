-- Returns the primary key of the row that a record has matched. The planner inlines it.
create or replace function dedup_row_key_1(p_line dedup_line_2, p_verdict dedup_verdict_1) returns text
language sql immutable
as $$
    select coalesce(p_verdict.row_key, p_line.key)
$$;
