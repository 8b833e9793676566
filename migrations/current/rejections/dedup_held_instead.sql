-- Says whether a held copy's review item counts as that of a rejected delivery: the copy is equal and can be
-- released, and its item is open or was decided after the rejection.
--
--   p_rejection, p_action  state.Decision, and the ID of its audit event
create or replace function dedup_held_instead(p_rejection jsonb, p_action bigint) returns boolean
language plpgsql stable
as $$
declare
    v_facts  constant jsonb := p_rejection->'rejected';
    v_during constant tstzrange := dedup_answered_during(p_rejection);
begin
    return exists (
        select
        from dedup_row_events(
            p_rejection->>'scope', p_rejection->>'key', (p_rejection->>'firstSeenAt')::timestamptz) e
        where e.status = 'DRIFT' and e.origin_topic is not null and e.reason is distinct from 'drift.equal_file'
          and (e.state = 'open' or e.state = 'dismissed' and (e.event).action > p_action)
          and coalesce((e.event).canonical_sha256, (e.event).payload_sha256) = decode(v_facts->>'version', 'hex')
          and (e.seen_at <@ v_during
               or dedup_delivery(e.origin_topic, e.origin_partition, e.origin_offset, null) = v_facts->>'item'));
end
$$;
