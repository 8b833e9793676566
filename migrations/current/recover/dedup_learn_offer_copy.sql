-- A step of dedup_learn_events: if a rejection had made this copy a review item, opens that again while
-- the consumer wants the version.
--
--   p_key  of the primary row that held the copy
create or replace function dedup_learn_offer_copy(p_output dedup_output, p_key text) returns void
language plpgsql volatile
as $$
declare
    o         alias for p_output;
    rejection record;
    is_wanted boolean;
    replaced  boolean; -- a copy has replaced the withdrawn row
begin
    for rejection in
        select r.* from dedup_rejections(o.scope, p_key, o.first_seen_at) r
        where r.facts->>'item' = dedup_delivery(o.topic, o.partition, o."offset", null)
    loop
        select w.wanted <> 'no' into is_wanted
        from dedup_wanted(o.scope, p_key, o.first_seen_at, rejection.payload, rejection.version, null) w;

        replaced := exists (
            select from dedup_ledger d
            where d.h = o.h and d.scope = o.scope and d.key = o.key and d.first_seen_at > o.first_seen_at
              and d.origin_gate = dedup_gate_kafka()
              and coalesce(d.canonical_sha256, d.payload_sha256) = rejection.version
              -- The rows of the batch's later records are restored already, but came after this copy.
              and not ((d.origin_topic, d.origin_partition) = (o.topic, o.partition)
                       and (d.origin_epoch, d.origin_offset) > (o.epoch, o."offset")));

        if is_wanted and not replaced then
            perform dedup_offer_copy(o.scope, p_key, o.first_seen_at, rejection.facts);
        end if;
    end loop;
end
$$;
