-- dedup_on_drift_4 without the records' timestamps.
create or replace function dedup_on_drift_3(
    p_gate smallint, p_lines dedup_line_1[], p_stored dedup_row_1[], p_verdicts dedup_verdict_1[],
    p_on_drift text[], p_revised boolean[], p_observed boolean[], p_reverts boolean
) returns dedup_verdict_1[]
language plpgsql volatile
as $$
begin
    return dedup_on_drift_4(p_gate, p_lines, p_stored, p_verdicts, p_on_drift, p_revised, p_observed, p_reverts, null);
end
$$;
