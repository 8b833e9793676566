-- Calls dedup_order_events for each row of which a chunk delivers a version, and has copies from several partitions.
create or replace function dedup_order_versions(
    p_at timestamptz, p_lines dedup_line[], p_verdicts dedup_verdict[]
) returns void
language plpgsql volatile
as $$
begin
    perform dedup_order_events(
        p_lines[v.head].scope, min(coalesce(v.row_key, p_lines[v.line].key)), min(v.row_first), p_at)
    from unnest(p_verdicts) v
    where v.adds
      and (v.head in (select d.head from unnest(p_verdicts) d
                      where d.adds and (d.reason = 'correction' or p_lines[d.line].observed))) is true
    group by v.head
    having count(distinct (p_lines[v.line].topic, p_lines[v.line].partition)) > 1;
end
$$;
