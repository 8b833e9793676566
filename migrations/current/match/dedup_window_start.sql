-- Returns a record's time under window_clock: record, as rules.WindowOf does. A timestamp that is
-- missing, 0 or after p_at, the time of filtering, counts as p_at. The planner inlines this.
create or replace function dedup_window_start(p_time timestamptz, p_at timestamptz) returns timestamptz
language sql immutable
as $$
    select case when p_time > 'epoch' and p_time < p_at then p_time else p_at end
$$;
