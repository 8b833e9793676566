-- A step of dedup_learn: sorts the events that it has inserted among those of other partitions.
create or replace function dedup_learn_order(p_now timestamptz, p_topic uuid, p_partition integer) returns void
language plpgsql volatile
as $$
declare
    v_since constant timestamptz := p_now - interval '1 day'; -- the recovery of the other partitions is not older
begin
    perform dedup_order_events(x.scope, x.key, x.first, v_since)
    from (select distinct s.scope, coalesce(s.row_key, s.key) as key, s.row_first_seen_at as first
          from dedup_sighting s
          where s.seen_at = p_now and (s.origin_topic, s.origin_partition) is not distinct from (p_topic, p_partition)
            and (s.status = 'DRIFT' or dedup_numbered(s.key))
          offset 0) x
    where exists (
        select from dedup_row_events(x.scope, x.key, x.first) e
        where e.seen_at >= v_since and (e.origin_topic, e.origin_partition) <> (p_topic, p_partition));
end
$$;
