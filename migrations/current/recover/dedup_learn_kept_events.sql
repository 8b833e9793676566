-- A step of dedup_learn_events: returns the events that dedup_store_duplicates would have stored, in line order.
create or replace function dedup_learn_kept_events(
    p_keep integer, p_outputs dedup_output[], p_events dedup_output_event[]
) returns dedup_output_event[]
language plpgsql volatile
as $$
begin
    return array(
        with described as (
            select e as event, e.line, e.ordinal, e.message_key,
                   o.scope, o.first_seen_at, o.payload, o.status, o.reason, o.observed,
                   o.status = 'DRIFT' and dedup_reviewed(o.reason) as is_reviewed
            from unnest(p_events) e, lateral (select (p_outputs[e.line]).*) o
        ), numbered as (
            select d.*, row_number() over same_payload as nth
            from described d
            window same_payload as (
                partition by d.first_seen_at, d.payload, d.scope, d.message_key, d.is_reviewed order by d.line)
        )
        select n.event from numbered n
        where case
            when n.ordinal <= p_keep or n.reason = 'feed.repeats' then true
            when n.status <> 'DRIFT' then false
            when n.reason = 'correction' or dedup_own_item(n.reason) then true
            when n.observed and n.reason is distinct from 'drift.repeated' then true
            else n.is_reviewed and n.nth = 1 and not exists ( -- a payload's first copy
                select from dedup_equal_drifts(n.scope, n.message_key, n.first_seen_at, n.payload, null, null) s
                where dedup_reviewed(s.reason)
                offset 0)
        end
        order by n.line);
end
$$;
