-- Was the original of any of these verdicts written a whole window ago? Without lag none was, and this test costs
-- far less than dedup_after_window.
create or replace function dedup_has_old_original(
    p_at timestamptz, p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns boolean
language plpgsql volatile
as $$
begin
    return exists (
        select from (select array_agg(r.place) as places, min(r.first_seen_at) as since, max(r.first_seen_at) as until
                     from unnest(p_stored) r
                     group by date_trunc('month', r.first_seen_at at time zone 'UTC')) m,
                    lateral (select from dedup_ledger d
                             where d.ctid = any(m.places) and d.first_seen_at between m.since and m.until
                               and d.window_end is null
                               and p_at - least(d.record_time, d.first_seen_at) >= d.expires_at - d.first_seen_at
                             offset 0) d)
    or exists (
        select from unnest(p_verdicts) v
        where v.hit = 0 and p_at - p_lines[v.head].record_time >= make_interval(secs => p_lines[v.head].seconds));
end
$$;
