-- Says whether an earlier line of the chunk with an equal payload is in one of the lists of dedup_pending, such as
-- delivered or in_review. Those lists name each payload by two small numbers, its hash_ids: one for its bytes and
-- one for its version. The list is searched only if some earlier line has that version. The planner inlines it.
create or replace function dedup_among(p_facts dedup_facts, p_hash_ids integer[]) returns boolean
language sql immutable
as $$
    select p_facts.version_again and (p_facts.hash_ids && p_hash_ids) is true
$$;
