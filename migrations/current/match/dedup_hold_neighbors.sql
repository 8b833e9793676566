-- Holds the lines that dedup_match_neighbors has led to another row, and those of dedup_mark_neighbors, whatever
-- their payload and on_drift. Each payload opens one review item on each flow.
create or replace function dedup_hold_neighbors(p_gate smallint, p_lines dedup_line[], p_verdicts dedup_verdict[])
returns dedup_verdict[]
language plpgsql volatile
as $$
declare
    v_opened text[] := '{}'; -- the copies that have an item
    v_copy   text;
    v_reason text;
    v        dedup_verdict;
    l        dedup_line;
    n        integer;
begin
    foreach n in array array(
        select x.ordinality from unnest(p_verdicts) with ordinality x where p_lines[x.line].held_as is not null)
    loop
        v := p_verdicts[n];
        l := p_lines[v.line];
        v_copy := concat_ws(' ', l.account, l.key, l.mode, coalesce(l.canonical, l.payload));

        v_reason := null;
        if not v.fresh then -- a redelivery keeps its verdict
            select e.reason into v_reason from dedup_event_at(l.topic, l.partition, l."offset") e
            where e.origin_epoch = l.epoch
              and (dedup_neighbor_reason(e.reason) or e.reason in (l.held_as, 'drift.repeated'));
        end if;

        -- As in dedup_review_once, an item from the API does not stand in for a Kafka record.
        if v_reason is null and (v_copy = any(v_opened) or exists (
            select
            from dedup_equal_drifts(l.scope, dedup_row_key(l, v), v.row_first, l.payload, l.mode, l.canonical) e,
                 lateral (select s.flow from dedup_sighting s
                          where s.ctid = e.place and s.seen_at = e.seen_at offset 0) s
            where (dedup_neighbor_reason(e.reason) or e.reason = l.held_as) and e.key = l.key
              and s.flow = split_part(l.account, ':', 2)
              and (e.state in ('open', 'dismissed') or e.delivered_as = 'observed' and l.observed)
              and (e.gate = dedup_gate_kafka() or p_gate <> dedup_gate_kafka())))
        then
            v_reason := 'drift.repeated';
        end if;

        p_verdicts[n].status := 'DRIFT';
        p_verdicts[n].reason := coalesce(v_reason, l.held_as);
        if v_copy <> all(v_opened) then
            v_opened := array_append(v_opened, v_copy);
        end if;
    end loop;

    return p_verdicts;
end
$$;
