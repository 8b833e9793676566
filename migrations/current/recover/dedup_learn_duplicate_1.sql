-- A step of dedup_learn_7: finds the primary row of a SEEN or DRIFT output, and counts the output
-- there unless p_counted.
--
--   message_key  the row's key. If the row is not recovered yet, the matching key stands in until
--                dedup_early_duplicates_1 replaces it.
--   ordinal      among the row's duplicates; 0 without the row
create or replace function dedup_learn_duplicate_1(p_now timestamptz, p_output dedup_output_1, p_counted boolean, out message_key text, out ordinal bigint)
language plpgsql volatile
as $$
declare
    o        alias for p_output;
    matched  constant text := coalesce(o.matched, o.key);
    original record;
begin
    message_key := matched;
    for hop in 1 .. 2 loop -- the row of an alias names the primary key
        select d.ctid as place, d.retry_count, d.alias_of into original from dedup_ledger d
        where d.ctid = any(dedup_places_1(o.scope, message_key, o.first_seen_at, o.record_time)) and d.first_seen_at = o.first_seen_at
        order by d.closed_at is null desc limit 1;
        exit when original.alias_of is null or hop = 2;
        message_key := original.alias_of;
    end loop;
    ordinal := coalesce(original.retry_count + 1, 0);
    if original.place is null then
        message_key := matched;
    elsif not p_counted then
        update dedup_ledger d set retry_count = d.retry_count + 1, drift_count = d.drift_count + (o.status = 'DRIFT')::integer, last_seen_at = p_now
        where d.ctid = original.place and d.first_seen_at = o.first_seen_at;
    end if;
end
$$;
