-- Returns a field of ledger.Document: 'kind', 'envelope' or 'number'. It is null unless the line is a document under
-- its own key. Running releases send dedup_line_1, so the type cannot grow. Such a line has no reason,
-- and holds '|kind|envelope|number' in its place. The planner inlines it.
create or replace function dedup_document_1(p_reason text, p_field text) returns text
language sql immutable
as $$
    select nullif(split_part(p_reason, '|', case p_field when 'kind' then 2 when 'envelope' then 3 when 'number' then 4 end), '')
$$;
