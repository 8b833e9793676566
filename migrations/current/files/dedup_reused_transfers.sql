-- Returns the transport IDs of a chunk that have come with several contents, in the chunk or before it.
-- Nearly always there are none, and one reading of the indexes shows that.
create or replace function dedup_reused_transfers(p_at timestamptz, p_lines dedup_line[]) returns text[]
language plpgsql volatile
as $$
declare
    v_ids    text[];
    v_keys   text[];
    v_window interval;
begin
    select array_agg((a.l).envelope), array_agg((a.l).key), make_interval(hours => 1, secs => max((a.l).seconds))
    into v_ids, v_keys, v_window
    from (select unnest(p_lines) as l offset 0) a
    where dedup_is_file((a.l).kind) and (a.l).envelope is not null;

    -- If every ID is new, the contents need not be grouped.
    if (select count(distinct hashtextextended(id, 0)) from unnest(v_ids) id) = cardinality(v_ids)
       and not exists (select from dedup_transfers(v_ids, p_at - v_window, p_at + interval '1 hour')) then
        return '{}';
    end if;

    return array(
        select f.id
        from (select x.id collate "C", x.key collate "C" from unnest(v_ids, v_keys) x (id, key)
              union all
              select t.id, t.row_key from dedup_transfers(v_ids, p_at - v_window, p_at + interval '1 hour') t) f
        group by f.id having min(f.key) < max(f.key));
end
$$;
