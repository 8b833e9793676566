-- Says whether a delivery that has a line's number is its neighbor. 60 is ledger.ReprintDays.
-- The planner inlines it.
--
--   p_same_year      it has a key of the line, and not that of the other year
--   p_scope, p_flow  where its row is, and how it came
--   p_date           its document's date
create or replace function dedup_neighbor_of(
    p_line dedup_line, p_same_year boolean, p_scope text, p_flow text, p_date date
) returns boolean
language sql stable
as $$
    select (p_same_year or abs(p_date - p_line.dated::date) <= 60)
       and (p_scope = p_line.scope
            or p_flow <> split_part(p_line.account, ':', 2) and public.dedup_is_peer(p_line.peers, p_flow))
$$;
