-- Kept for releases 0.6.0 and 0.7.0: dedup_call_6 with dedup_line_1.
create or replace function dedup_call_5(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    l_named boolean[], p_on_drift text[], p_documents boolean, p_observed boolean[], p_revised boolean[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out retries dedup_retry_1[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
as $$
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored, retries
    from dedup_call_6(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals,
        p_lines => dedup_lines_of_1(p_lines, null, null, p_observed, p_on_drift, p_revised),
        p_takeovers => p_takeovers,
        p_plain => p_on_drift is null and p_observed is null,
        p_documents => p_documents,
        l_named => l_named);
end
$$;
