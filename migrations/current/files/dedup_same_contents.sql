-- Says whether a file has met the row of another key by an alias of its contents, and not by its transport ID. It is
-- a PDF of that package, or that file with or without its last line end. The planner inlines it.
--
--   p_alias  from dedup_other_line_ends
create or replace function dedup_same_contents(p_line dedup_line, p_verdict dedup_verdict, p_alias text)
returns boolean
language sql immutable
as $$
    select (p_verdict.status = 'DRIFT' and p_verdict.row_key is not null and p_line.kind in ('file', 'file.once')
            and p_verdict.matched in (p_line.key, p_alias)) is true
$$;
