-- Makes the times of a row's Kafka events follow their numbers, because every reader orders them by time and
-- then by offset. That order is wrong for two partitions in one chunk, and after recovering one before the other.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   p_since                  earlier events stay as they are
create or replace function dedup_order_events_1(p_scope text, p_key text, p_first timestamptz, p_since timestamptz) returns void
language plpgsql volatile
as $$
declare
    v_places tid[];         -- by their numbers
    v_seen   timestamptz[]; -- likewise
    v_times  timestamptz[]; -- in ascending order
begin
    select array_agg(e.place order by n, e.seen_at, e.origin_offset), array_agg(e.seen_at order by n, e.seen_at, e.origin_offset), array_agg(e.seen_at order by e.seen_at)
    into v_places, v_seen, v_times
    from dedup_row_events_1(p_scope, p_key, p_first) e, lateral (select (e.event).retry_number) x (n)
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
