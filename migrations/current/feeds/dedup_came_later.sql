-- Says whether a record arrived after the one that a release sends. The time of registration cannot tell: it is
-- the same for a whole chunk, and a recovery changes it. The planner inlines this function.
--
--   p_raw  the record's address, by topic ID or name
create or replace function dedup_came_later(r dedup_request, p_raw text, p_time timestamptz) returns boolean
language sql stable
as $$
    select case
        when split_part(p_raw, '/', 1) in (r.topic_id::text, r.topic)
             and split_part(p_raw, '/', 2) = r.partition::text
        then split_part(p_raw, '/', 3)::bigint > r."offset"
        else (p_time, p_raw) > (r.record_time, concat_ws('/', r.topic_id, r.partition, r."offset"))
    end
$$;
