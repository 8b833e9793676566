-- Reads p_on_drift and p_revised of dedup_register_7 from the lines of releases 0.3.0 and 0.4.0,
-- which send them as the reason of a line with a key.
create or replace function dedup_flows_of_1(p_lines dedup_line_1[], out on_drift text[], out revised boolean[])
language plpgsql immutable
set plan_cache_mode = force_generic_plan
as $$
begin
    select array_agg(case when (x.l).reason like 'correction%' then 'pass'
                          when (x.l).reason = 'drift.dropped' then 'drop'
                          else 'review' end),
           array_agg((x.l).reason is not distinct from 'correction.revised')
    into on_drift, revised from (select unnest(p_lines) as l) x;
end
$$;
