-- Returns a row if the consumer has rejected a delivery. The planner inlines it.
create or replace function dedup_rejected(p_delivery text, p_payload bytea) returns table (id uuid)
language sql stable
as $$
    select d.id from public.dedup_decision d where d.id = public.dedup_rejection_id(p_delivery, p_payload) offset 0
$$;
