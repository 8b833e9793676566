-- Kept for release 0.5.0: dedup_call_5 for requests with a key.
create or replace function dedup_call_4(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    l_named boolean[], p_on_drift text[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[], out retries dedup_retry_1[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored, retries
    from dedup_call_5(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers, l_named, p_on_drift,
        p_documents => false, p_observed => null, p_revised => null);
end
$$;
