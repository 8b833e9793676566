-- Locks and returns a raw record's open item, if that is held only for its hash. Its fields are null otherwise,
-- and while somebody is deciding on it.
create or replace function dedup_lock_item(p_topic uuid, p_partition integer, p_offset bigint, p_seen_at timestamptz)
returns dedup_sighting
language plpgsql volatile
as $$
declare
    v_item dedup_sighting;
begin
    select s.* into v_item
    from dedup_sighting s
    where (s.origin_topic, s.origin_partition, s.origin_offset) = (p_topic, p_partition, p_offset)
      and (s.seen_at = p_seen_at) is true and s.state is not null and (s.state = 'open') is true
      and exists (select from dedup_comparison c
                  where (c.topic, c.partition, c."offset", c.seen_at) = (p_topic, p_partition, p_offset, p_seen_at))
    for no key update of s skip locked;
    return v_item;
end
$$;
