-- Notes that the hourly counts of these times change, if their day may have been summed already.
create or replace function dedup_late_counts(p_times timestamptz[]) returns void
language plpgsql volatile
as $$
declare
    v_today constant timestamptz := date_trunc('day', clock_timestamp(), 'UTC');
begin
    if v_today > any(p_times) then
        insert into dedup_day_change (day) select distinct date_trunc('day', t, 'UTC') from unnest(p_times) t where t < v_today on conflict do nothing;
    end if;
end
$$;
