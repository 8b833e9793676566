-- Kept for release 0.4.0: dedup_register_7 with on_drift in the reasons of the lines.
create or replace function dedup_register_6(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    p_times timestamptz[],
    p_record_windows integer[], p_clocks boolean[], p_observed boolean[], p_reverts boolean,
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out firsts timestamptz[],
    out ends timestamptz[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_flows constant record := dedup_flows_of_1(p_lines);
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored, firsts, ends
    from dedup_register_7(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers, p_times,
        p_record_windows, p_clocks, p_observed, p_reverts, v_flows.on_drift, v_flows.revised);
end
$$;
