-- Kept for release 0.7.0: dedup_import_documents_2 with dedup_line_1.
create or replace function dedup_import_documents_1(
    p_dry boolean, p_scopes text[], p_windows integer[], p_times timestamptz[], p_on_drift text[],
    p_lines dedup_line_1[],
    out again boolean, out states smallint[], out reasons text[], out originals bytea[]
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
as $$
begin
    select * into again, states, reasons, originals
    from dedup_import_documents_2(
        p_dry, p_scopes, p_windows, dedup_lines_of_1(p_lines, p_times, null, null, p_on_drift, null));
end
$$;
