-- Says whether a key names a transmission. A corrected document comes with a new one, while
-- any other key stays with the document. The planner inlines it.
create or replace function dedup_envelope(p_key text) returns boolean
language sql immutable
as $$
    select split_part(p_key, ':', 1) in ('as2', 'as4', 'body', 'edifact', 'oftp2', 'sbdh', 'x12')
$$;
