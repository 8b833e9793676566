-- Returns the name that an invoice has in the year of its other_year, or null. The planner inlines it.
--
--   p_name  from dedup_invoice_name
create or replace function dedup_other_year_name(p_name text, p_other_year text, p_dated text) returns text
language sql immutable
as $$
    select case when p_other_year is not null and right(p_name, 5) = '/' || left(p_dated, 4)
                then left(p_name, -4)
                     || (left(p_dated, 4)::integer + case when substr(p_dated, 6, 2) < '07' then -1 else 1 end)::text
           end
$$;
