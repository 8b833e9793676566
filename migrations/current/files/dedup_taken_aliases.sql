-- Returns the lines of those aliases of files that must get no row, because another record has their key. Many
-- packages enclose one PDF, and its key stays with the first. So does the name of an imported invoice.
--
--   p_new  per record: it is about to insert its rows
create or replace function dedup_taken_aliases(p_lines dedup_line[], p_new boolean[]) returns integer[]
language plpgsql volatile
as $$
declare
    v_from timestamptz;
begin
    if not exists (
        select from (select unnest(p_lines) as z offset 0) a
        where (z).alias_of is not null and ((z).key like 'file:%' or (z).enclosed))
    then
        return '{}';
    end if;

    select now() - make_interval(hours => 1, secs => max(s.max_window)) into v_from
    from dedup_scope s where s.scope = any(array(select distinct (unnest(p_lines)).scope));

    return array(
        -- A record's own key comes before all aliases.
        select l.nth
        from (select x.nth, x.h, x.scope, x.key, x.alias_of, x.enclosed,
                     min(x.nth) over (partition by x.head) as first
              from unnest(p_lines) x where p_new[x.line]) l
        where l.alias_of is not null and (l.key like 'file:%' or l.enclosed) and (l.nth > l.first or exists (
            select from dedup_ledger d
            where d.h = l.h and d.first_seen_at >= v_from and (d.scope, d.key) is not distinct from (l.scope, l.key)
              and d.closed_at is null and d.expires_at > now()
            offset 0)));
end
$$;
