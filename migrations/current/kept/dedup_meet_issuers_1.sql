-- dedup_meet_issuers_2 without the stored rows in its result.
create or replace function dedup_meet_issuers_1(
    p_at timestamptz, p_stored dedup_row_1[], p_clocks boolean[], inout lines dedup_line_1[], inout on_drift text[]
)
language plpgsql volatile
as $$
begin
    select m.lines, m.on_drift into lines, on_drift from dedup_meet_issuers_2(p_at, p_stored, p_clocks, lines, on_drift) m;
end
$$;
