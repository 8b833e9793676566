-- Does one step of an erasure that dedup_decisions has scheduled: it deletes what the
-- tenant had before that erasure from up to 512 pages of one table. Runs with the
-- owner's privileges, because the filter's role may not delete ledger rows.
--
-- Returns the table, or null if no erasure is scheduled but those that wait for a legal hold.
create or replace function dedup_erase() returns text
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_step  constant integer := 512;
    v_due   dedup_decision;
    v_low   text collate "C";
    v_high  text collate "C";
    v_at    timestamptz;
    v_table text;
    v_pages bigint;
    v_page  bigint;
begin
    select * into v_due from dedup_decision d where d.erase_table is not null and not dedup_held(d.doc->>'place')
    order by d.id limit 1 for no key update;
    if not found then
        return null;
    end if;
    v_low := (v_due.doc->>'place') || ':';
    v_high := (v_due.doc->>'place') || ';';
    v_at := v_due.doc->>'at';
    perform from dedup_scope s where s.scope >= v_low and s.scope < v_high order by s.scope for no key update;
    if dedup_held(v_due.doc->>'place') then -- set during the wait for those locks
        return 'dedup_scope';
    end if;

    -- The pattern also finds detached partitions and months restored from the archive.
    select c.relname, pg_relation_size(c.oid) / current_setting('block_size')::integer into v_table, v_pages from pg_class c
    where c.relnamespace = 'public'::regnamespace and c.relkind = 'r' and c.relname >= v_due.erase_table::name
      and c.relname ~ '^dedup_((ledger|pack|sighting)_\d{4}_\d\d|restored_\d{4}_\d\d(_sighting|_action)?)$'
    order by c.relname limit 1;
    if not found then
        delete from dedup_hour h where h.scope >= v_low and h.scope < v_high and h.hour <= v_at;
        delete from dedup_handled h where h.scope >= v_low and h.scope < v_high and h.hour <= v_at;
        delete from dedup_day d where d.scope >= v_low and d.scope < v_high; -- refilled from dedup_hour
        update dedup_decision d set erase_table = null, erase_page = 0 where d.id = v_due.id;
        return 'dedup_hour';
    end if;

    v_page := case when v_table = v_due.erase_table then v_due.erase_page else 0 end;
    execute format('delete from %I where ctid >= %L and ctid < %L and scope >= $1 and scope < $2 and %I <= $3',
                   v_table, format('(%s,0)', v_page), format('(%s,0)', v_page + v_step),
                   case when v_table ~ 'pack|sighting' then 'seen_at'
                        when v_table ~ 'action' then 'at'
                        else 'first_seen_at' end)
    using v_low, v_high, v_at;
    -- With a space appended, the name sorts between this table and the next.
    update dedup_decision d
    set erase_table = case when v_page + v_step < v_pages then v_table else v_table || ' ' end, erase_page = v_page + v_step
    where d.id = v_due.id;
    return v_table;
end
$$;
