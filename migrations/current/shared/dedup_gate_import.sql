-- The ingress of an import, or of a row that a release has made: ledger.IngressImport.
-- The planner replaces the call with its value.
create or replace function dedup_gate_import() returns smallint
language sql immutable parallel safe
as $$
    select 3::smallint
$$;
