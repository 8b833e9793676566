-- Says whether a kind is that of a file without a number; see docalias.UnknownFile. The planner inlines it.
create or replace function dedup_is_file(p_kind text) returns boolean
language sql immutable
as $$
    select coalesce(p_kind in ('file', 'file.once', 'file.copy'), false)
$$;
