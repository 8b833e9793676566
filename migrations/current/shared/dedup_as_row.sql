-- Converts d, a row of dedup_ledger, to the dedup_row that the steps pass around. p_nth is the line that found it,
-- and p_place its ctid. It has no SET clause, so the planner inlines it.
create or replace function dedup_as_row(p_nth integer, p_place tid, d anyelement) returns dedup_row
language sql immutable
as $$
    select row(p_nth, p_place, d.first_seen_at, d.expires_at, d.retry_count, d.drift_count,
               d.origin_gate, d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset,
               d.origin_client, d.origin_attempt,
               d.payload_sha256, d.canonical_sha256, d.hash_mode, d.key, d.alias_of)::public.dedup_row
$$;
