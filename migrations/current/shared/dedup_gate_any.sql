-- Tells dedup_lock_scopes to lock scopes of any ingress, and to leave their ingress as it is. An import does that.
create or replace function dedup_gate_any() returns smallint
language sql immutable parallel safe
as $$
    select public.dedup_gate_import()
$$;
