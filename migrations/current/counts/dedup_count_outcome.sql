-- Adds p_count records that dedup_account has counted to the columns that tell their outcome,
-- as dedup_count does. dedup_event_recounted calls it for an event that changes.
create or replace function dedup_count_outcome(p_scope text, p_hour timestamptz, p_status text, p_reason text, p_observed boolean, p_count bigint) returns void
language plpgsql volatile
as $$
declare
    is_version  constant boolean := p_status = 'DRIFT' and p_reason is not distinct from 'correction';
    is_repeat   constant boolean := p_status = 'DRIFT' and not is_version and not dedup_reviewed(p_reason);
    is_observed constant boolean := p_observed is true and not is_version;
begin
    if is_version or is_repeat or is_observed then
        perform dedup_late_counts(array[p_hour]);
        insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
        values (p_scope, p_hour, p_status, 0, 0, p_count * is_version::integer, p_count * is_repeat::integer, p_count * is_observed::integer, 0)
        on conflict (scope, hour, status) do update
        set versions = d.versions + excluded.versions, repeats = d.repeats + excluded.repeats, observed = d.observed + excluded.observed;
    end if;
end
$$;
