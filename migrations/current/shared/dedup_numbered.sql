-- Says whether a key holds the number of a business document. The planner inlines it.
create or replace function dedup_numbered(p_key text) returns boolean
language sql immutable
as $$
    select split_part(p_key, ':', 1) in ('document', 'ubl', 'cii', 'inv', 'fatturapa', 'ksef')
$$;
