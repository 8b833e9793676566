-- Says whether a tenant's channels share a ledger scope, like ledger.IsShared. The planner inlines it.
create or replace function dedup_is_shared(p_scope text) returns boolean
language sql immutable
as $$
    select split_part(p_scope, ':', 2) in ('_documents', '_observed')
$$;
