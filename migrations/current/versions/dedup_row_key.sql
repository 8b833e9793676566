-- Returns the primary key of the row that a record has matched. The planner inlines it.
create or replace function dedup_row_key(p_line dedup_line, p_verdict dedup_verdict) returns text
language sql immutable
as $$
    select coalesce(p_verdict.row_key, p_line.key)
$$;
