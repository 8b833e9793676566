-- The ingress of an API request: ledger.IngressAPI.
-- The planner replaces the call with its value.
create or replace function dedup_gate_api() returns smallint
language sql immutable parallel safe
as $$
    select 2::smallint
$$;
