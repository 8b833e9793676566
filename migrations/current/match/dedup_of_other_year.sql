-- Says whether the key of a line's neighbor is its own key or its invoice's name in the other year.
-- The planner inlines it.
create or replace function dedup_of_other_year(p_line dedup_line, p_key text) returns boolean
language sql immutable
as $$
    select (public.dedup_same_document(p_key, p_line.other_year)
            or p_line.other_year is not null and p_key like 'inv:%' and p_key <> p_line.key
               and p_key ~ '/[0-9]{4}$' and right(p_key, 4) <> left(p_line.dated, 4)) is true
$$;
