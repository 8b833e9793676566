-- A step of dedup_learn: restores the events of SEEN, DRIFT and INVALID outputs, and what operators did to them.
--
-- A rejection may have made a held copy its review item. Whether the consumer still wanted that version depends
-- on the events before it, so those after it wait for the next turn. Usually there is only one.
create or replace function dedup_learn_events(
    p_now timestamptz, p_keep integer, p_outputs dedup_output[], p_events dedup_output_event[]
) returns void
language plpgsql volatile
as $$
declare
    turn     record;
    v_events dedup_output_event[];
begin
    for turn in
        with marked as materialized (
            select e as event, e.line,
                   exists (select from dedup_rejections(o.scope, e.message_key, o.first_seen_at) r
                           where r.facts->>'item' = dedup_delivery(o.topic, o.partition, o."offset", null)) as is_item
            from unnest(p_events) e, lateral (select (p_outputs[e.line]).*) o
        ), numbered as (
            select m.*, count(*) filter (where m.is_item) over earlier as nth
            from marked m
            window earlier as (order by m.line rows between unbounded preceding and 1 preceding)
        )
        select array_agg(n.event order by n.line) as events, max(n.line) filter (where n.is_item) as item
        from numbered n
        group by n.nth
        order by n.nth
    loop
        v_events := dedup_learn_corrections(p_outputs, turn.events);
        v_events := dedup_learn_kept_events(p_keep, p_outputs, v_events);
        perform dedup_learn_insert_events(p_now, p_outputs, v_events);

        perform dedup_learn_offer_copy(p_outputs[e.line], e.message_key)
        from unnest(v_events) e
        where e.line = turn.item;

        perform dedup_dismiss_again(format('kafka:%s/%s/%s/%s', o.topic, o.partition, o.epoch, o."offset"))
        from unnest(v_events) e, lateral (select (p_outputs[e.line]).*) o;
    end loop;
end
$$;
