-- Calls dedup_follow_up for the rows of which a chunk has a changed or repeated version. It also closes the items
-- whose payload the chunk delivers under another row, as after a reopen, a window's end or a change of key rules.
create or replace function dedup_follow_up_chunk(p_lines dedup_line[], p_verdicts dedup_verdict[]) returns void
language plpgsql volatile
as $$
declare
    item record;
begin
    perform dedup_follow_up(m.scope, m.key, m.row_first)
    from (select distinct p_lines[v.line].scope, coalesce(v.row_key, p_lines[v.line].key) as key, v.row_first
          from unnest(p_verdicts) v
          where v.status = 'DRIFT' and v.reason is distinct from 'drift.repeated') m
    where exists (select from dedup_rejections(m.scope, m.key, m.row_first));

    -- Find the open items whose rejected version one of the chunk's lines has, in a scope that may share it.
    for item in
        select distinct d.id, d.doc, l.scope, l.key, l.payload
        from unnest(p_lines) l,
             lateral (select d.id, d.doc from dedup_decision d
                      where d.item_state = 'open'
                        and d.doc#>>'{rejected,version}' = encode(coalesce(l.canonical, l.payload), 'hex')
                      offset 0) d
        where split_part(d.doc->>'scope', ':', 1) = split_part(l.scope, ':', 1)
          and (l.key = d.doc->>'key' or dedup_numbered(l.key))
          and (l.scope = d.doc->>'scope' or l.scope like '%:\_documents'
               or l.scope like '%:\_observed' and not l.observed)
          and l.key not like 'file:%' -- in its next window, an equal file is another message
    loop
        -- Close the item if another row has delivered that payload after the rejection.
        update dedup_decision d set item_state = 'repeated'
        where d.id = item.id and exists (
            select from dedup_ledger r, dedup_versions(r.scope, coalesce(r.alias_of, r.key), r.first_seen_at) v
            where r.h = dedup_digest(item.scope, item.key) and r.scope = item.scope and r.key = item.key
              and (r.scope, coalesce(r.alias_of, r.key), r.first_seen_at)
                  <> (item.doc->>'scope', item.doc->>'key', (item.doc->>'firstSeenAt')::timestamptz)
              and v.payload = item.payload and not v.rejected and v.at > (item.doc->>'at')::timestamptz);
    end loop;
end
$$;
