-- Returns a name that a document has with and without attachments or mail text, as docalias.Bare does. A package
-- has that name as its alias body:bare/HASH. For a bare document it is made from its own hash. The planner inlines it.
--
--   p_aliases  of its record, separated by spaces
create or replace function dedup_bare(p_canonical bytea, p_aliases text) returns text
language sql immutable
as $$
    select coalesce(substring(p_aliases from 'body:bare/[0-9a-f]+'), 'body:bare/' || encode(p_canonical, 'hex'))
$$;
