-- Puts a row's Kafka events into the order in which they were judged, which retry_number records. Every reader sorts
-- them by time and then by offset, and across partitions that can be wrong: two events of one chunk have the same
-- time, and recovery restores one partition before the other. So it hands out their times again, in that order.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   p_since                  earlier events stay as they are
create or replace function dedup_order_events(p_scope text, p_key text, p_first timestamptz, p_since timestamptz)
returns void
language plpgsql volatile
as $$
declare
    v_places tid[];         -- the events, by retry_number
    v_seen   timestamptz[]; -- their present times
    v_times  timestamptz[]; -- the same times in ascending order
begin
    perform dedup_unpack_row(p_scope, p_key, p_first, p_since);

    select array_agg(e.place order by n, e.seen_at, e.origin_offset),
           array_agg(e.seen_at order by n, e.seen_at, e.origin_offset),
           array_agg(e.seen_at order by e.seen_at)
    into v_places, v_seen, v_times
    from dedup_row_events(p_scope, p_key, p_first) e, lateral (select (e.event).retry_number) x (n)
    where e.seen_at >= p_since and e.origin_topic is not null and n is not null
    having count(distinct (e.origin_topic, e.origin_partition)) > 1;

    for i in 1 .. coalesce(cardinality(v_places), 0) loop
        v_times[i] := greatest(v_times[i], v_times[i - 1] + interval '1 microsecond');
        if v_times[i] <> v_seen[i] then
            update dedup_sighting s set seen_at = v_times[i] where s.ctid = v_places[i] and s.seen_at = v_seen[i];
        end if;
    end loop;
end
$$;
