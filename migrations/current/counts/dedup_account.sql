-- Adds p_count records and p_bytes bytes to one hourly count in dedup_hour.
-- Negative values subtract, which moves a record from one verdict to another.
--
--   p_scope   tenant:flow
--   p_hour    start of the hour
--   p_status  NEW, SEEN, DRIFT or INVALID
create or replace function dedup_account(p_scope text, p_hour timestamptz, p_status text, p_count bigint, p_bytes bigint) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    perform dedup_late_counts(array[p_hour]);
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    values (p_scope, p_hour, p_status, p_count, p_bytes, 0, 0, 0, 0)
    on conflict (scope, hour, status) do update set count = d.count + excluded.count, bytes = d.bytes + excluded.bytes;
end
$$;
