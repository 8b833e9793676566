-- Says whether the consumer has a file of the same feed that arrived after the one that a release sends.
-- It reads the feed's newest deliveries. If all of those are rejected, one of them is sent again last.
create or replace function dedup_feed_followed(r dedup_request) returns boolean
language plpgsql stable
as $$
declare
    c_newest constant integer := 20;
begin
    return exists (
        select
        from (select * from (
                  (select d.scope, d.key, d.first_seen_at as first, coalesce(d.record_time, d.first_seen_at) as time,
                          case when (d.origin_gate, d.origin_client) = (dedup_gate_import(), 'release')
                               then d.origin_attempt
                               else concat_ws('/', d.origin_topic, d.origin_partition, d.origin_offset) end as raw
                   from dedup_ledger d where d.feed = r.feed
                   order by d.first_seen_at desc limit c_newest)
                  union all -- a rejected file that was uploaded again
                  select s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at, coalesce(s.record_time, s.seen_at),
                         concat_ws('/', s.origin_topic, s.origin_partition, s.origin_offset)
                  from (select s.* from dedup_sighting s where s.feed = r.feed
                        order by s.feed desc, s.seen_at desc limit c_newest) s
                  where s.reason = 'correction') x
              where split_part(x.scope, ':', 1) = split_part(r.scope, ':', 1)
                and dedup_came_later(r, x.raw, x.time)
              offset 0) later,
             dedup_versions(later.scope, later.key, later.first) v
        where not v.rejected);
end
$$;
