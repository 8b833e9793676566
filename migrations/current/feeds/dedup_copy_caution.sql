-- Says why an equal file must not be released along with many others, or returns null.
--
--   followed    its feed has delivered a later file
--   equal_copy  a later, equal copy of its feed is waiting too. Only the last one goes, so that a list which
--               has returned to an earlier state ends in that state.
create or replace function dedup_copy_caution(r dedup_request) returns text
language plpgsql stable
as $$
declare
    own dedup_sighting;
begin
    if dedup_feed_followed(r) then
        return 'followed';
    end if;

    select s.* into own from dedup_sighting s where s.ctid = r.place and s.seen_at = r.seen_at;

    -- In a loop, the feed's newest event settles it. A payment file, or one of an older release, has no feed.
    perform
    from ((select s.* from dedup_sighting s where s.feed = own.feed and s.seen_at >= own.row_first_seen_at
           order by s.seen_at desc offset 0)
          union all
          select (e.event).* from dedup_row_events(own.scope, own.key, own.row_first_seen_at) e
          where own.feed is null and (e.event).flow = own.flow
            and (dedup_sender((e.event).sent_by, (e.event).envelope)
                 <> dedup_sender(own.sent_by, own.envelope)) is not true) s
    where (s.key, s.reason) = (own.key, 'drift.equal_file') and s.state in ('open', 'released')
      and s.origin_topic is not null
      and dedup_came_later(
          r, concat_ws('/', s.origin_topic, s.origin_partition, s.origin_offset), coalesce(s.record_time, s.seen_at))
    limit 1;

    return case when found then 'equal_copy' end;
end
$$;
