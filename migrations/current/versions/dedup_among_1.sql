-- Says whether a list of dedup_pending_1 has a record's bytes or version. It searches the list only if an earlier
-- line has that version. The planner inlines it.
create or replace function dedup_among_1(p_facts dedup_facts_1, p_hash_ids integer[]) returns boolean
language sql immutable
as $$
    select p_facts.version_again and (p_facts.hash_ids && p_hash_ids) is true
$$;
