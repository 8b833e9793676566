-- A step of dedup_learn: adds the outputs to the hourly counts, in sorted order to avoid deadlocks. A NEW counts
-- in the hour of its row. The time of the others is unknown, so they count now, like their events.
--
--   p_known  from dedup_learn_rows; these were counted with their rows
create or replace function dedup_learn_counts(p_now timestamptz, p_outputs dedup_output[], p_known integer[])
returns void
language plpgsql volatile
as $$
declare
    v_hours timestamptz[];
begin
    with fresh as (
        select o.account collate "C" as account, o.status collate "C" as status, o.bytes, o.observed,
               coalesce(case when o.status = 'NEW' then o.first_seen_at end, p_now) as at,
               o.status = 'DRIFT' and o.reason is not distinct from 'correction' as is_version,
               o.status = 'DRIFT' and not dedup_reviewed(o.reason) as is_unreviewed
        from unnest(p_outputs) o
        where not o.counted and o.line not in (select unnest(p_known))
    ), written as (
        insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
        select f.account, date_trunc('hour', f.at, 'UTC') as hour, f.status, count(*), sum(f.bytes),
               count(*) filter (where f.is_version),
               count(*) filter (where f.is_unreviewed and not f.is_version),
               count(*) filter (where f.observed and not f.is_version),
               0
        from fresh f
        group by f.account, hour, f.status
        order by f.account, hour, f.status
        on conflict (scope, hour, status) do update
        set count = d.count + excluded.count,
            bytes = d.bytes + excluded.bytes,
            versions = d.versions + excluded.versions,
            repeats = d.repeats + excluded.repeats,
            observed = d.observed + excluded.observed
        returning d.hour
    )
    select array_agg(distinct w.hour) into v_hours from written w;

    perform dedup_late_counts(v_hours);
end
$$;
