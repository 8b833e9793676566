-- Reports whether `dedup tenant reinstate` has taken back the tenant's erasure of that time.
-- It decides for the erasures of receipts and of the archive's custody records alike.
create or replace function dedup_reinstated(p_tenant text, p_erased_at timestamptz) returns boolean
language sql stable
set search_path = pg_catalog, public, pg_temp
as $$
    select exists (
        select from dedup_decision d
        where d.kind = 'tenant.reinstate' and d.doc->>'place' = p_tenant
          and p_erased_at > (d.doc->>'firstSeenAt')::timestamptz and p_erased_at <= (d.doc->>'at')::timestamptz)
$$;
