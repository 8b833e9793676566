-- Adds a chunk to the hourly counts, in sorted order to avoid deadlocks. What remains of
-- p_totals without the redeliveries and the records that have a verdict is NEW. A record
-- that found its own row was counted before. The columns after bytes give the outcomes, as in ledger.Hour.
create or replace function dedup_count(
    p_gate smallint, p_at timestamptz, p_totals dedup_total[], p_lines dedup_line[], p_redelivered boolean[],
    p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
declare
    from_kafka constant boolean := p_gate = dedup_gate_kafka();
    v_hour     constant timestamptz := date_trunc('hour', p_at, 'UTC');
begin
    if p_redelivered is not null then
        p_totals := array(
            select row(l.account, count(*), sum(l.bytes))::dedup_total from unnest(p_lines) l
            where l.nth = l.line and p_redelivered[l.line] is not true
            group by l.account);
    end if;

    with judged as (
        select l.account, v.status,
               count(*) as records,
               sum(l.bytes)::bigint as bytes,
               count(*) filter (where v.reason = 'correction') as versions,
               count(*) filter (where not dedup_reviewed(v.reason)) as unreviewed,
               count(*) filter (where from_kafka and l.observed and v.reason is distinct from 'correction') as observed
        from unnest(p_verdicts) v, lateral (select (p_lines[v.line]).*) l
        where v.fresh
        group by 1, 2
    )
    insert into dedup_hour as d (scope, hour, status, count, bytes, versions, repeats, observed, requests)
    select x.account, v_hour, x.status, sum(x.records), sum(x.bytes),
           sum(x.versions), sum(x.unreviewed - x.versions), sum(x.observed),
           case when from_kafka then 0 when x.status = 'NEW' then sum(x.records) else sum(x.versions) end
    from (select j.* from judged j where j.status <> 'NEW'
          union all select j.account, 'NEW', -j.records, -j.bytes, 0, 0, 0 from judged j
          union all select t.account, 'NEW', t.records, t.bytes, 0, 0, 0 from unnest(p_totals) t) x
    group by x.account, x.status
    having sum(x.records) > 0
    order by x.account, x.status
    on conflict (scope, hour, status) do update
    set count = d.count + excluded.count,
        bytes = d.bytes + excluded.bytes,
        versions = d.versions + excluded.versions,
        repeats = d.repeats + excluded.repeats,
        observed = d.observed + excluded.observed,
        requests = d.requests + excluded.requests;
end
$$;
