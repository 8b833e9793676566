-- A step of dedup_drift_facts: returns the facts about the stored events and deliveries of one line's payload.
create or replace function dedup_stored_facts(
    p_gate smallint, p_lines dedup_line[], l dedup_line, v dedup_verdict
) returns dedup_facts
language plpgsql volatile
as $$
declare
    v_key      constant text := dedup_row_key(l, v);
    has_copies boolean;
    facts      dedup_facts;
begin
    select c.exist, c.own, c.decided_as, c.observed_first, c.same_envelope,
           c.item_at, c.open_item_at, c.bytes_in_review
    into has_copies, facts.own, facts.decided_as, facts.observed_first, facts.same_envelope,
         facts.item_at, facts.open_item_at, facts.bytes_in_review
    from dedup_equal_copies(p_gate, l, v_key, v.row_first) c;

    -- Has another record delivered the payload? A SEEN equals the first copy.
    facts.delivered := v.status = 'SEEN';
    if not facts.delivered then
        facts.release_modes := array(select r.mode from dedup_releases(l.scope, v_key, v.row_first) r);

        -- Without an equal copy, only a release can have sent it.
        if has_copies or cardinality(facts.release_modes) > 0 then
            facts.delivered := exists (
                select from dedup_delivered(l.scope, v_key, v.row_first, l.payload, l.mode, l.canonical) d
                where p_gate <> dedup_gate_kafka() or d.raw <> concat_ws('/', l.topic, l.partition, l."offset"));
        end if;
    end if;

    -- If so, has another version of the document followed?
    if facts.delivered and v.fresh and l.kind is not null then
        facts.replaced_at := dedup_reverts(p_lines, v.line, v_key, v.row_first, coalesce(v.matched, l.key), null);
    end if;

    return facts;
end
$$;
