-- Says whether nothing counts beside a file's contents, such as an account in its mail. The planner inlines it.
create or replace function dedup_only_contents(p_line dedup_line) returns boolean
language sql immutable
as $$
    select p_line.key = 'file:sha256:' || encode(p_line.canonical, 'hex')
$$;
