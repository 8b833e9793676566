-- Trigger function: moves the counts of an event whose reason or review has changed. Only a
-- registration or a recovery changes a reason. An operator's decision only adds rows, so it cannot
-- deadlock with them. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_event_recounted() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_scope constant text := split_part(new.scope, ':', 1) || ':' || new.flow;
    v_hour  constant timestamptz := date_trunc('hour', new.seen_at, 'UTC');
begin
    if (old.status, old.reason, nullif(old.delivered_as, 'equal')) is distinct from (new.status, new.reason, nullif(new.delivered_as, 'equal')) then
        perform dedup_count_outcome(v_scope, v_hour, old.status, old.reason, old.delivered_as = 'observed', -1);
        perform dedup_count_outcome(v_scope, v_hour, new.status, new.reason, new.delivered_as = 'observed', 1);
    end if;
    insert into dedup_handled (scope, hour, kind, count)
    select v_scope, v_hour, x.kind, sum(x.n)
    from (values (old.status, coalesce(old.delivered_as, old.state), -1), (new.status, coalesce(new.delivered_as, new.state), 1)) x (status, kind, n)
    where x.status = 'DRIFT' and x.kind in ('released', 'dismissed', 'equal') group by x.kind having sum(x.n) <> 0;
    return null;
end
$$;
