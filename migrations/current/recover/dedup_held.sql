-- Reports whether the tenant is under a legal hold, which stops every deletion of its data.
-- Ask after taking the scope lock: `dedup tenant hold` waits for that.
create or replace function dedup_held(p_tenant text) returns boolean
language sql stable security definer
set search_path = pg_catalog, public, pg_temp
as $$
    select exists (select from dedup_tenant t where t.tenant = p_tenant and t.held)
$$;
