-- Returns the place of a raw record's event in dedup_sighting. If the event is packed, all of its pack become rows
-- first. Whatever changes an event that may be a plain resend calls this.
create or replace function dedup_unpack(p_topic uuid, p_partition integer, p_epoch integer, p_offset bigint)
returns tid
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    -- One statement, so that every reader finds the events in exactly one form.
    with removed as (
        delete from dedup_pack p
        where uuid_hash_extended(p.origin_topic, p.origin_partition) / 2 + p.origin_block
              = uuid_hash_extended(p_topic, p_partition) / 2 + dedup_block(p_offset)
          and (p.origin_topic, p.origin_partition, p.origin_epoch) = (p_topic, p_partition, p_epoch)
          and p_offset = any(p.origin_offsets)
        returning p as pack
    )
    insert into dedup_sighting (
        seen_at, status, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
        scope, flow, source_service, key, payload_sha256, row_first_seen_at, retry_number, record_time)
    select
        e.seen_at, e.status, e.origin_gate, e.origin_topic, e.origin_partition, e.origin_epoch, e.origin_offset,
        e.scope, e.flow, e.source_service, e.key, e.payload_sha256, e.row_first_seen_at, e.retry_number, e.record_time
    from removed r, dedup_pack_events(r.pack, null) e;

    return (select e.place from dedup_events_at(p_topic, p_partition, p_offset) e
            where (e.event).origin_epoch = p_epoch and (e.event).status = 'SEEN' limit 1);
end
$$;
