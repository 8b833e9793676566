-- Returns true if the schema has the caller's version, and otherwise raises DL005.
--
-- It is volatile, so it runs after the function in its statement's FROM, and with a new snapshot. By then
-- the statement holds a lock on dedup_scope, which a migration must wait for.
create or replace function dedup_require_schema(p_version bigint) returns boolean
language plpgsql volatile
as $$
declare
    v_version constant bigint := (select m.schema_version from dedup_meta m);
begin
    if v_version <> p_version then
        raise exception 'the schema is now version %, but this program is for version %: replace this process',
            v_version, p_version using errcode = 'DL005';
    end if;
    return true;
end
$$;
