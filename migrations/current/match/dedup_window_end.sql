-- Returns the end, on the records' clock, of a row that was written on the ledger's clock: its
-- window keeps its length and starts at the record's time. The planner inlines this.
create or replace function dedup_window_end(p_time timestamptz, p_first timestamptz, p_expires timestamptz)
returns timestamptz
language sql immutable
as $$
    select ((public.dedup_window_start(p_time, p_first) at time zone 'UTC') + (p_expires - p_first))
           at time zone 'UTC'
$$;
