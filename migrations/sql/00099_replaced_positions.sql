-- +goose Up
-- functions: b833cf1a9d958091

-- A successor no longer ends the wait for a deleted topic, which a filter must recover first.
-- Topics that were replaced earlier get the mark that a filter now sets.
-- plan: locks dedup_position ROW EXCLUSIVE
-- plan: scans dedup_position
update dedup_position p set removed_claim = p.claim
where not p.intake and p.retired_at is null
  and exists (select from dedup_position q
              where q.topic = p.topic and q.partition = p.partition and q.group_name = p.group_name
                and q.topic_id <> p.topic_id and q.updated_at > p.updated_at
                and q.retired_at is null and q.removed_claim is distinct from q.claim);
