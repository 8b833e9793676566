-- Returns a field of ledger.Document: 'kind', 'envelope', 'number', 'file', 'observed' or 'name', or null.
-- Running releases send dedup_line_1, so the type cannot grow. A line holds
-- '|kind|envelope|number|file|observed|name' behind its reason, which is empty if it has a row. The planner inlines it.
create or replace function dedup_document_1(p_reason text, p_field text) returns text
language sql immutable
as $$
    select nullif(split_part(p_reason, '|', case p_field when 'kind' then 2 when 'envelope' then 3 when 'number' then 4 when 'file' then 5 when 'observed' then 6 when 'name' then 7 end), '')
$$;
