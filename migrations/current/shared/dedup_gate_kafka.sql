-- The ingress of a Kafka record: ledger.IngressKafka.
-- The planner replaces the call with its value.
create or replace function dedup_gate_kafka() returns smallint
language sql immutable parallel safe
as $$
    select 1::smallint
$$;
