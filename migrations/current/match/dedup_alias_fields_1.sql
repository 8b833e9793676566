-- Names the fields of a document's alias, like docalias.Parse. Any other key gives no row. The planner inlines it.
--
--   head, tail  the text before and after the year
create or replace function dedup_alias_fields_1(p_key text) returns table (type text, number text, year integer, head text, tail text)
language sql immutable
as $$
    select split_part(f[3], ':', 1), split_part(f[4], ':', 1), case when f[5] ~ '^[0-9]{4}$' then f[5]::integer end,
           array_to_string(f[:4], '/') || '/', '/' || array_to_string(f[6:], '/')
    from string_to_array(p_key, '/') f where p_key like 'document:%'
$$;
