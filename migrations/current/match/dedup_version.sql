-- Returns a value that two lines share if they have the same message and an equal payload, so that such pairs can
-- be kept in one array. p_message is any number that identifies the message in the chunk. The planner inlines it.
create or replace function dedup_version(p_message integer, p_line dedup_line) returns bytea
language sql immutable
as $$
    select int4send(p_message) || coalesce(p_line.canonical, p_line.payload)
$$;
