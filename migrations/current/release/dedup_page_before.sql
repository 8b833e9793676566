-- Ends a page before a request that must be answered alone. If that is the first, only it is left.
--
--   p_nth  its index, or null to keep the page whole
create or replace function dedup_page_before(p_page dedup_request[], p_nth integer) returns dedup_request[]
language sql immutable
as $$
    select case when p_nth is null then p_page else p_page[:greatest(p_nth - 1, 1)] end
$$;
