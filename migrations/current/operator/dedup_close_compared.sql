-- A step of dedup_items_compared: closes the items whose last delivery is still the one that they equal, and returns
-- how many. A closing is no delivery, so the items of one message do not affect each other.
create or replace function dedup_close_compared(p_items dedup_item[]) returns integer
language plpgsql volatile
as $$
declare
    v_locked dedup_item[];
    v_places tid[];
    v_times  timestamptz[];
    v_raws   text[];
    v_closed dedup_item[];
begin
    -- Lock them first, so that the next statement sees a rejection that has changed one.
    v_locked := array(
        select x
        from unnest(p_items) x,
             lateral (select from dedup_sighting s
                      where (s.origin_topic, s.origin_partition, s.origin_offset)
                            = (x."topicId", x.partition, x."offset")
                        and (s.seen_at = x."seenAt") is true and s.state is not null and (s.state = 'open') is true
                      for no key update skip locked) s);

    select array_agg(s.place), array_agg(x."seenAt"), array_agg(d.last->>'raw'), array_agg(x)
    into v_places, v_times, v_raws, v_closed
    from unnest(v_locked) x,
         lateral (select s.ctid as place, s as event from dedup_sighting s
                  where (s.origin_topic, s.origin_partition, s.origin_offset) = (x."topicId", x.partition, x."offset")
                    and (s.seen_at = x."seenAt") is true and s.state is not null
                    -- A rejection can have given the item another reason.
                    and exists (select from dedup_comparison c
                                where (c.topic, c.partition, c."offset", c.seen_at)
                                      = (x."topicId", x.partition, x."offset", x."seenAt"))
                  offset 0) s,
         lateral (select d.last from dedup_completed_delivery(s.event) d offset 0) d
    where d.last->>'name' = x.equals;
    if v_closed is null then
        return 0;
    end if;
    perform dedup_close_equal(v_places, v_times, v_raws);

    -- Nobody has reviewed them under the rules that called them different. Should those come back, a resend must
    -- get an item of its own, so forget the hash by which it would find the closed one.
    select array_agg(s.place), array_agg(x."seenAt") into v_places, v_times
    from unnest(v_closed) x,
         lateral (select s.ctid as place from dedup_sighting s
                  where (s.origin_topic, s.origin_partition, s.origin_offset) = (x."topicId", x.partition, x."offset")
                    and (s.seen_at = x."seenAt") is true and s.state is not null and s.reason <> 'hash.not_comparable'
                  offset 0) s;
    update dedup_sighting s set hash_mode = 'raw', canonical_sha256 = null
    from unnest(v_places, v_times) x (place, seen_at)
    where s.ctid = x.place and (s.seen_at = x.seen_at) is true;

    return cardinality(v_closed);
end
$$;
