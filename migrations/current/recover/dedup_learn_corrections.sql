-- A step of dedup_learn_events: makes the stored events agree with the corrections that are in clean.
-- Returns p_events without the corrections that have their event now.
create or replace function dedup_learn_corrections(p_outputs dedup_output[], p_events dedup_output_event[])
returns dedup_output_event[]
language plpgsql volatile
as $$
declare
    v_done  integer[] := '{}';
    v_equal record; -- a stored event with a correction's payload
begin
    for v_equal in
        select c.line, s.place, s.seen_at,
               c.counted and (s.topic, s.partition, s.epoch, s."offset") = (c.topic, c.partition, c.epoch, c."offset")
                   as is_own,
               -- On its own partition, the payload can pass again after another version.
               s.reason = 'correction' and (s.topic, s.partition) <> (c.topic, c.partition)
                   and (s.epoch, s."offset") >= (select p.w_epoch, p.w_offset from dedup_position p
                                                 where p.topic_id = s.topic and p.partition = s.partition)
                   as is_uncommitted
        from (select o.*, e.message_key from unnest(p_events) e, lateral (select (p_outputs[e.line]).*) o
              where o.status = 'DRIFT' and o.reason = 'correction'
              offset 0) c,
             dedup_equal_drifts(c.scope, c.message_key, c.first_seen_at, c.payload, c.mode, c.canonical) s
    loop
        if v_equal.is_own then
            update dedup_sighting s set reason = 'correction', state = null
            where s.ctid = v_equal.place and s.seen_at = v_equal.seen_at;
            v_done := v_done || v_equal.line;
        elsif v_equal.is_uncommitted then
            -- It was registered after the loss, and the record in clean replaces it.
            update dedup_sighting s set reason = 'drift.repeated'
            where s.ctid = v_equal.place and s.seen_at = v_equal.seen_at;
        end if;
    end loop;

    return array(select e from unnest(p_events) e where e.line not in (select unnest(v_done)));
end
$$;
