-- Names the fields of a document's alias, like docalias.Parse. Any other key gives no row. The planner inlines it.
--
-- The alias is document:{sender}/{recipient}/{type}/{number}/{year}/…, and its type and number may have
-- more parts after a colon.
--
--   head, tail  the text before and after the year, so that a caller can put in another year
create or replace function dedup_alias_fields(p_key text)
returns table (type text, number text, year integer, head text, tail text)
language sql immutable
as $$
    select split_part(f[3], ':', 1) as type,
           split_part(f[4], ':', 1) as number,
           case when f[5] ~ '^[0-9]{4}$' then f[5]::integer end as year,
           array_to_string(f[:4], '/') || '/' as head,
           '/' || array_to_string(f[6:], '/') as tail
    from string_to_array(p_key, '/') f where p_key like 'document:%'
$$;
