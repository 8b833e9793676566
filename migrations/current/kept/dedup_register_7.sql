-- Kept for releases 0.5.0 to 0.7.0: dedup_register_8 with dedup_line_1.
-- p_entry is {documents} if an earlier body of dedup_call_5 is still running.
create or replace function dedup_register_7(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    p_times timestamptz[], p_record_windows integer[], p_clocks boolean[], p_observed boolean[],
    p_reverts boolean, p_on_drift text[], p_revised boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[],
    out firsts timestamptz[], out ends timestamptz[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
as $$
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored, firsts, ends
    from dedup_register_8(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals,
        p_lines => dedup_lines_of_1(p_lines, p_times, p_clocks, p_observed, p_on_drift, p_revised),
        p_takeovers => p_takeovers,
        p_plain => p_on_drift is null and p_observed is null,
        p_documents => p_entry is not distinct from '{documents}',
        p_record_windows => p_record_windows,
        p_reverts => p_reverts);
end
$$;
