-- Says whether a request's copy is compared with the deliveries of its message. An equal file is a message of its own,
-- and dedup_send_again checks a rejected delivery. The planner inlines it.
create or replace function dedup_is_compared(r dedup_request) returns boolean
language sql immutable
as $$
    select r.is_release and not r.again and not r.equal_file and r.repeats is null
$$;
