-- Kept for a recovery of release 0.5.0 that is under way while the functions are replaced.
create or replace function dedup_learn_rows_1(p_now timestamptz, p_output dedup_output_1, p_retries bigint, p_drifts bigint) returns boolean
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    return dedup_learn_rows_2(p_now, p_output, p_retries, p_drifts, null);
end
$$;
