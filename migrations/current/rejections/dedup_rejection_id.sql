-- Returns the ID that a delivery's rejection has in dedup_decision, so a delivery has at most one.
--
--   p_delivery  from dedup_delivery, or the ID of a release
create or replace function dedup_rejection_id(p_delivery text, p_payload bytea) returns uuid
language sql stable
as $$
    select encode(substr(sha256(convert_to(p_delivery, 'UTF8') || p_payload), 1, 16), 'hex')::uuid
$$;
