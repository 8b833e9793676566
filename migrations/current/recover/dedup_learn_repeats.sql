-- A step of dedup_learn: adds the duplicates to the counters of their rows.
create or replace function dedup_learn_repeats(
    p_now timestamptz, p_outputs dedup_output[], p_events dedup_output_event[]
) returns void
language plpgsql volatile
as $$
begin
    -- By ctid: nobody updates these rows without the scope lock.
    update dedup_ledger d
    set retry_count = d.retry_count + x.retries,
        drift_count = d.drift_count + x.drifts,
        last_seen_at = p_now
    from (select e.place, o.first_seen_at, count(*) as retries, count(*) filter (where o.status = 'DRIFT') as drifts
          from unnest(p_events) e, lateral (select (p_outputs[e.line]).*) o
          where e.place is not null and not o.counted
          group by e.place, o.first_seen_at) x
    where d.ctid = x.place and d.first_seen_at = x.first_seen_at;
end
$$;
