-- Names a line's payload as a version of one message of a chunk. The planner inlines it.
create or replace function dedup_version_1(p_message integer, p_line dedup_line_2) returns bytea
language sql immutable
as $$
    select int4send(p_message) || coalesce(p_line.canonical, p_line.payload)
$$;
