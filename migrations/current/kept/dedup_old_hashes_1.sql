-- Notes that release 0.3.0 is still storing its body hashes, during a rollout or after a rollback; see
-- dedup_has_old_hash_1. Runs with the owner's privileges.
--
-- It stores a time two seconds ahead, and renews that when less than one is left. That saves most updates, and lets a
-- caller skip the row if it is locked. It must not wait: it holds position locks, which an activation takes after
-- this row.
create or replace function dedup_old_hashes_1() returns void
language sql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
    update dedup_meta set hashes_revised_at = clock_timestamp() + interval '2 seconds'
    where exists (select from dedup_meta m where m.hashes_revised_at < clock_timestamp() + interval '1 second'
                  for no key update skip locked)
$$;
