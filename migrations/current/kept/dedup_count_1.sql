-- dedup_count_2 without the outcomes, for the registration functions of migrations 29 and 40.
create or replace function dedup_count_1(
    p_at timestamptz, p_totals dedup_total_1[], p_lines dedup_line_1[], p_redelivered boolean[], p_verdicts dedup_verdict_1[]
) returns void
language plpgsql volatile
as $$
declare
    v_hour constant timestamptz := date_trunc('hour', p_at, 'UTC');
begin
    if p_redelivered is not null then
        p_totals := array(select row(l.account, count(*), sum(l.bytes))::dedup_total_1 from unnest(p_lines) l
                          where l.nth = l.line and p_redelivered[l.line] is not true group by l.account);
    end if;
    with judged as (
        select p_lines[v.line].account, v.status, count(*) as records, sum(p_lines[v.line].bytes)::bigint as bytes
        from unnest(p_verdicts) v where v.fresh group by 1, 2)
    insert into dedup_hour as d (scope, hour, status, count, bytes)
    select x.account, v_hour, x.status, sum(x.records), sum(x.bytes)
    from (select j.* from judged j where j.status <> 'NEW'
          union all select j.account, 'NEW', -j.records, -j.bytes from judged j
          union all select t.account, 'NEW', t.records, t.bytes from unnest(p_totals) t) x
    group by x.account, x.status having sum(x.records) > 0
    order by x.account, x.status
    on conflict (scope, hour, status) do update set count = d.count + excluded.count, bytes = d.bytes + excluded.bytes;
end
$$;
