-- Says what the earlier arrivals of a document under its own key share with a line: its very bytes,
-- or its version in the same envelope. The planner inlines it.
--
--   p_verdict  that of the line, among p_verdicts
create or replace function dedup_known_copy_1(p_lines dedup_line_1[], p_verdicts dedup_verdict_1[], p_verdict integer)
returns table (same_bytes boolean, same_envelope boolean)
language sql stable
as $$
    select bool_or(a.payload = l.payload) is true,
           bool_or(a.version = coalesce(l.canonical, l.payload) and a.envelope is not distinct from public.dedup_document_1(l.reason, 'envelope')) is true
    from (select (p_verdicts[p_verdict]).*) v, lateral (select (p_lines[v.line]).*) l, lateral (
        select s.payload, s.version, s.envelope from public.dedup_arrivals_1(l.scope, coalesce(v.row_key, l.key), v.row_first) s
        union all -- the chunk's earlier lines are not stored yet
        select p_lines[e.line].payload, coalesce(p_lines[e.line].canonical, p_lines[e.line].payload), public.dedup_document_1(p_lines[e.line].reason, 'envelope')
        from (select v.head as line union all select x.line from unnest(p_verdicts) x where x.head = v.head) e where e.line < v.line) a
$$;
