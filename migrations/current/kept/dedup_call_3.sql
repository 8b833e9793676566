-- Kept for releases 0.3.0 and 0.4.0: dedup_call_4 with on_drift in the reasons of the lines.
create or replace function dedup_call_3(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    l_named boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out retries dedup_retry_1[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_flows constant record := dedup_flows_of_1(p_lines);
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored, retries
    from dedup_call_4(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers, l_named,
        v_flows.on_drift);
end
$$;
