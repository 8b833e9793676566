-- Kept for a registration of release 0.4.0 that is under way while the functions are replaced.
create or replace function dedup_on_drift_2(
    p_gate smallint, p_lines dedup_line_1[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[], p_observed boolean[], p_reverts boolean
) returns dedup_verdict_1[]
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_flows constant record := dedup_flows_of_1(p_lines);
begin
    return dedup_on_drift_3(p_gate, p_lines, p_stored, p_verdicts, v_flows.on_drift, v_flows.revised, p_observed, p_reverts);
end
$$;
