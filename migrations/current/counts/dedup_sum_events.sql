-- Sums the hourly counts of one of the last p_days days that has no valid sums. Returns false if
-- there is none, or if another call is at work. A day waits until its last registrations have committed.
--
-- summed_at is infinity, because the sums hold until dedup_day_change names their day. Any other
-- value was written by an older release, without the outcomes.
-- The test of status selects the index on the time; see migration 71.
create or replace function dedup_sum_events(p_days integer) returns boolean
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set work_mem = '32MB'
set jit = off
as $$
declare
    c_day   constant interval := '24 hours';
    v_last  constant timestamptz := date_trunc('day', now() - interval '10 minutes', 'UTC') - c_day;
    v_first constant timestamptz := v_last - (p_days - 1) * c_day;
    v_day   timestamptz;
begin
    if not pg_try_advisory_xact_lock(hashtext('dedup_day')) then
        return false;
    end if;
    delete from dedup_day d where d.status like '%' and d.day < v_first;
    with changed as (delete from dedup_day_change returning day)
    delete from dedup_day d where d.status like '%' and d.day = any(array(select distinct c.day from changed c));

    select t into v_day from generate_series(v_last, v_first, -c_day) t
    where (select d.summed_at from dedup_day d where d.status like '%' and d.day = t limit 1) is distinct from 'infinity'
      and (select min(h.hour) from dedup_hour h where h.status like '%' and h.hour >= t) < t + c_day limit 1;
    if not found then
        return false;
    end if;
    delete from dedup_day d where d.status like '%' and d.day = v_day;
    insert into dedup_day (scope, day, status, summed_at, count, bytes, versions, repeats, unknown)
    select h.scope, v_day, h.status, 'infinity', sum(h.count), sum(h.bytes), sum(h.versions), sum(h.repeats), sum(h.count) filter (where h.versions is null)
    from dedup_hour h where h.status like '%' and h.hour >= v_day and h.hour < v_day + c_day group by h.scope, h.status;
    return true;
end
$$;
