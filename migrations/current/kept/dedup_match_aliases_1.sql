-- Kept for a registration of an earlier release that is under way while the functions are replaced.
create or replace function dedup_match_aliases_1(
    p_gate smallint, p_lines dedup_line_1[], p_redelivered boolean[], p_live dedup_row_1[], p_expired dedup_row_1[],
    out stored dedup_row_1[], out matches dedup_match_1[]
)
language plpgsql volatile
as $$
begin
    select * into stored, matches from dedup_match_aliases_2(p_gate, p_lines, p_redelivered, p_live, p_expired, null, null);
end
$$;
