-- Returns some events of a pack, or all if p_indexes is null, as they would be stored in dedup_sighting.
-- The view dedup_packed does the same for statements that read many packs.
create or replace function dedup_pack_events(p dedup_pack, p_indexes integer[]) returns setof dedup_sighting
language plpgsql stable rows 1
as $$
declare
    e public.dedup_sighting;
    i integer;
begin
    e.seen_at := p.seen_at;
    e.status := 'SEEN';
    e.origin_gate := public.dedup_gate_kafka();
    e.origin_topic := p.origin_topic;
    e.origin_partition := p.origin_partition;
    e.origin_epoch := p.origin_epoch;
    e.scope := p.scope;
    e.flow := p.flow;
    e.source_service := p.source_service;

    if p_indexes is null then
        p_indexes := array(select generate_subscripts(p.origin_offsets, 1));
    end if;

    foreach i in array p_indexes loop
        e.origin_offset := p.origin_offsets[i];
        e.retry_number := p.retry_numbers[i];
        e.row_first_seen_at := p.row_firsts[i];
        e.record_time := p.record_times[i];
        e.payload_sha256 := p.payloads[i];
        e.key := p.keys[i];
        return next e;
    end loop;
end
$$;
