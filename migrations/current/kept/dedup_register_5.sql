-- Kept for release 0.3.0: dedup_register_6 with every window on the ledger's clock.
create or replace function dedup_register_5(
    p_gate smallint, p_keep integer, p_scopes text[], p_entry text[], p_windows integer[],
    p_advances dedup_advance_1[], p_totals dedup_total_1[], p_lines dedup_line_1[], p_takeovers text[],
    p_times timestamptz[],
    out at timestamptz, out seqs bigint[], out refused_scopes integer[], out refused_lines integer[],
    out orphans integer[], out verdicts dedup_verdict_1[], out stored dedup_row_1[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    select * into at, seqs, refused_scopes, refused_lines, orphans, verdicts, stored
    from dedup_register_6(
        p_gate, p_keep, p_scopes, p_entry, p_windows, p_advances, p_totals, p_lines, p_takeovers, p_times,
        p_record_windows => null, p_clocks => null, p_observed => null, p_reverts => false);
    perform dedup_old_hashes_1();
end
$$;
