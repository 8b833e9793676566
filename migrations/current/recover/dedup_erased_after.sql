-- Reports whether the tenant of a scope was erased after p_at, and not reinstated. After a restore, receipts from
-- before an erasure can be stored after it, and must not bring back what it deleted.
create or replace function dedup_erased_after(p_scope text, p_at timestamptz) returns boolean
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
as $$
begin
    return exists (
        select from dedup_decision d
        where d.kind = 'tenant.erase' and d.doc->>'place' = split_part(p_scope, ':', 1)
          and (d.doc->>'at')::timestamptz > p_at
          and not dedup_reinstated(d.doc->>'place', (d.doc->>'at')::timestamptz));
end
$$;
