-- Says whether a key is a producer's own ID, which stays the same in each version of a message. It is
-- review.IsProducerID without Debezium's keys, each of which names one change. The planner inlines it.
create or replace function dedup_producer_id(p_key text) returns boolean
language sql immutable
as $$
    select split_part(p_key, ':', 1) in ('ce', 'content', 'hdr', 'headers', 'json', 'record_key', 'rest', 'xml')
$$;
