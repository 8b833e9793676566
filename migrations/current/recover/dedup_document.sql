-- Returns a field of ledger.Document, or null, from
-- 'PREFIX|kind|envelope|number|file|observed|name|sender|feed|date'.
-- The entry points dedup_learn and dedup_reject take that text, and dedup_line has it as its reason.
-- The planner inlines it.
create or replace function dedup_document(p_reason text, p_field text) returns text
language sql immutable
as $$
    select nullif(split_part(p_reason, '|', case p_field
        when 'kind' then 2
        when 'envelope' then 3
        when 'number' then 4
        when 'file' then 5
        when 'observed' then 6
        when 'name' then 7
        when 'sender' then 8
        when 'feed' then 9
        when 'date' then 10
    end), '')
$$;
