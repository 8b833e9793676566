-- Corrects the event and hourly count of each redelivered record that now has another row,
-- because the first was closed or has expired. NEW counts in the hour of its row, and
-- everything else in the hour of its event.
--
--   verdicts  returned with adds set where the new row gains a duplicate
--   moved     the rows that lost one, for dedup_uncount
create or replace function dedup_move_events(
    p_at timestamptz, p_lines dedup_line[], p_redelivered boolean[],
    inout verdicts dedup_verdict[], out moved dedup_left[]
)
language plpgsql volatile
as $$
declare
    v_index integer[]; -- per line: its verdict
    v       dedup_verdict;
    e       record;
begin
    for i in 1 .. cardinality(verdicts) loop
        v_index[verdicts[i].line] := i;
    end loop;

    for e in
        select l.line, l.account, l.bytes, l.topic, l.partition, l.epoch, l."offset", x.*
        -- An unkeyed record may have been INVALID before on_missing_key: pass. A redrive would send it again.
        from unnest(p_lines) l,
             dedup_event_of(l.scope, case when l.key not like 'unkeyed:%' then l.key end,
                              l.payload, l.topic, l.partition, l.epoch, l."offset") x
        where l.nth = l.line and l.key is not null and l.scope is not null and p_redelivered[l.nth]
    loop
        v := verdicts[v_index[e.line]];
        continue when (e.row_first_seen_at, e.row_key) is not distinct from (coalesce(v.row_first, p_at), v.row_key);

        -- Take the record away from its old row and hour.
        if e.status <> 'INVALID' then -- the rejection has already lowered the counters
            moved := moved
                || row(e.line, e.row_first_seen_at, e.status = 'DRIFT', coalesce(e.row_key, e.key))::dedup_left;
        end if;
        perform dedup_account(e.account, date_trunc('hour', e.seen_at, 'UTC'), e.status, -1, -e.bytes);

        -- Move its event to the new row, or delete the event if the record is NEW now.
        e.place := coalesce(e.place, dedup_unpack(e.topic, e.partition, e.epoch, e."offset"));
        if v.status in ('SEEN', 'DRIFT') then
            update dedup_sighting s
            set status = v.status,
                reason = v.reason,
                state = case when v.status = 'DRIFT' then coalesce(s.state, 'open') end,
                row_first_seen_at = v.row_first,
                row_key = v.row_key,
                matched = v.matched
            where s.ctid = e.place and s.seen_at = e.seen_at;

            verdicts[v_index[e.line]].adds := true;
            perform dedup_account(e.account, date_trunc('hour', e.seen_at, 'UTC'), v.status, 1, e.bytes);
        else
            -- For dedup_event_recounted, which ignores deletions so that a purge keeps the counts.
            update dedup_sighting s set reason = null, state = null, delivered_as = null
            where s.ctid = e.place and s.seen_at = e.seen_at returning s.ctid into e.place;
            delete from dedup_sighting s where s.ctid = e.place and s.seen_at = e.seen_at;

            perform dedup_account(
                e.account, date_trunc('hour', coalesce(v.row_first, p_at), 'UTC'), 'NEW', 1, e.bytes);
        end if;
    end loop;
end
$$;
