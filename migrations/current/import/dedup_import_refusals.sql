-- A step of dedup_import_documents. Returns per record 0, or why it must not be judged:
--
--   2  one of its keys has a row that ended after the file's time. So repeating an import undoes no
--      reopen, and a resend starts no second window.
--   6  its month's partition is detached
--
--   p_firsts  per record: its file's time
--   p_found   the digests that have a row
create or replace function dedup_import_refusals(
    p_at timestamptz, p_lines dedup_line[], p_firsts timestamptz[], p_found bigint[]
) returns smallint[]
language plpgsql volatile
as $$
declare
    c_ended    constant smallint := 2;
    c_detached constant smallint := 6;
    v_states   smallint[] := array_fill(0, array[cardinality(p_firsts)]);
    x          record;
begin
    for x in
        select l.line, c_ended as state from unnest(p_lines) l
        where (l.h in (select unnest(p_found))) is true and l.enclosed is not true and exists (
            select from dedup_ledger d
            where d.h = l.h and d.scope = l.scope and dedup_same_document(d.key, l.key)
              and (d.closed_at is not null or d.expires_at <= p_at)
              and least(d.closed_at, d.expires_at) > l.record_time
            offset 0)
        union all
        select unnest(m.lines), c_detached
        from (select date_trunc('month', t.at at time zone 'UTC') as month, array_agg(t.line::integer) as lines
              from unnest(p_firsts) with ordinality t (at, line) group by 1) m,
             to_regclass('public.dedup_ledger' || to_char(m.month, '_YYYY_MM')) relation
        where relation is not null
          and not exists (select from pg_inherits i where i.inhrelid = relation and not i.inhdetachpending)
    loop
        v_states[x.line] := x.state;
    end loop;

    return v_states;
end
$$;
