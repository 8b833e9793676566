-- Rolls the statement back if the clock is past p_deadline, in microseconds since 1970.
-- It is volatile, so in a WHERE clause it runs after the function in the FROM clause.
create or replace function dedup_deadline(p_deadline bigint) returns boolean
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    if clock_timestamp() > to_timestamp(p_deadline / 1e6::float8) then
        raise exception 'the request timed out before its registration ended' using errcode = 'query_canceled';
    end if;
    return true;
end
$$;
