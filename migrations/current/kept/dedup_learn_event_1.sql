-- Kept for a recovery of release 0.5.0 that is under way while the functions are replaced.
create or replace function dedup_learn_event_1(p_now timestamptz, p_keep integer, p_output dedup_output_1, p_counted boolean) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    perform dedup_learn_event_2(p_now, p_keep, p_output, p_counted, null);
end
$$;
