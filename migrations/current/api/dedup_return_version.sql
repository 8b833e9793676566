-- Lets a Kafka record take over a correction from the API:
--
--     a gateway registers a changed order over the API, and is told to process it
--     it writes the order to a raw topic, with its attempt in the header dedup-attempt
--
-- The request's event is marked as dropped. The payload then counts as not delivered, so the record passes. The
-- event's attempt is renamed, so that it answers no retry. It returns that event, also when it is called again.
-- The caller holds the scope lock.
--
--   p_attempt  client/attempt
create or replace function dedup_return_version(p_scope text, p_key text, p_attempt text) returns setof dedup_sighting
language plpgsql volatile
as $$
declare
    c_attempt  constant text := substr(p_attempt, strpos(p_attempt, '/') + 1);
    c_returned constant text := left(c_attempt, 180) || ' (given back)';
begin
    -- dedup_event_recounted moves its other counts.
    update dedup_hour d set requests = d.requests - 1 from dedup_sighting s
    where s.scope = p_scope and s.key = p_key and s.origin_gate = dedup_gate_api()
      and s.origin_client = split_part(p_attempt, '/', 1)
      and (s.reason, s.origin_attempt) = ('correction', c_attempt)
      and (d.scope, d.hour, d.status)
          = (split_part(s.scope, ':', 1) || ':' || s.flow, date_trunc('hour', s.seen_at, 'UTC'), 'DRIFT');

    return query
    update dedup_sighting s set reason = 'drift.dropped', origin_attempt = c_returned
    where s.scope = p_scope and s.key = p_key and s.origin_gate = dedup_gate_api()
      and s.origin_client = split_part(p_attempt, '/', 1)
      and (s.reason, s.origin_attempt) in (('correction', c_attempt), ('drift.dropped', c_returned))
    returning s.*;
end
$$;
