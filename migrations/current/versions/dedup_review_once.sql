-- Trigger for DRIFT events that are about to open a review item. It opens none if the reason
-- says so, or if the row has an item for the same payload, whatever became of that. As a
-- trigger it also covers recovery. All writers hold
-- the scope lock.
--
-- An item that cannot be released does not stand in for a Kafka record: one from the API, an observed one,
-- or one whose record lies in a gap. The new item replaces the last kind.
-- Only the owner may call it.
create or replace function dedup_review_once() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
as $$
begin
    if not dedup_reviewed(new.reason) or (not dedup_own_item(new.reason) and exists (
        select
        from dedup_equal_drifts(
            new.scope, coalesce(new.row_key, new.key), new.row_first_seen_at, new.payload_sha256, null, null) e
        where e.state is not null and e.delivered_as is distinct from 'observed' and not dedup_neighbor_reason(e.reason)
          and (e.gate = dedup_gate_kafka() or new.origin_gate <> dedup_gate_kafka())
          -- An update must not find the event itself.
          and (e.seen_at, e.topic, e.partition, e.epoch, e."offset", tg_op)
              is distinct from
              (new.seen_at, new.origin_topic, new.origin_partition, new.origin_epoch, new.origin_offset, 'UPDATE')))
    then
        new.state := null;
    elsif tg_op = 'INSERT' and new.origin_gate = dedup_gate_kafka() and exists (select from dedup_gap) then
        perform dedup_replace_items(new);
    end if;
    return new;
end
$$;
