-- Adds the next p_ranges full ranges of one month to its bloom index, which only the owner may do.
-- Returns false if nothing is due, or if a vacuum, an index build or another call has the month.
--
-- While PostgreSQL summarizes a range, the index has a BRIN placeholder tuple for it. After an
-- interruption that tuple stays, and searches read all later pages. So dedup_bloom advances in the
-- same transaction, and the ranges after it are summarized afresh, whatever they hold.
create or replace function dedup_summarize(p_ranges integer) returns boolean
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    c_range constant integer := 64; -- pages
    v       record; -- a month that has a bloom index; reached is the page up to which that is summarized
    v_from  bigint;
    v_to    bigint;
begin
    if not pg_try_advisory_xact_lock(hashtext('dedup_bloom')) then
        return false;
    end if;
    for v in
        select t.oid::regclass as month, t.relallvisible as visible, x.oid as index, x.relfilenode as file,
               b.pages as reached,
               coalesce(pg_relation_size(t.oid), 0) / current_setting('block_size')::bigint as pages
        from pg_inherits m join pg_class t on t.oid = m.inhrelid
        join pg_index i on i.indrelid = t.oid and i.indisvalid
        join pg_class x on x.oid = i.indexrelid and x.relname = t.relname || '_payload_bloom'
        left join dedup_bloom b on b.index_file = x.relfilenode
        where m.inhparent = 'dedup_ledger'::regclass order by t.relname desc
    loop
        v_from := v.reached;
        v_to := v_from + p_ranges * c_range;
        -- Wait until the table has grown a whole range beyond v_to. Each insert into a summarized range would log
        -- its whole summary.
        continue when v.pages between v_from and v_to + c_range - 1;
        begin
            -- Waiting for this lock would cancel an autovacuum.
            execute format('lock table %s in share update exclusive mode nowait', v.month);
        exception when lock_not_available then
            continue;
        end;
        if v_from is null or v_from > v.pages then
            -- A new, rebuilt or restored index: go on from its last summary, which may have been
            -- interrupted. A vacuum has summarized at least the pages that it marked visible.
            v_from := least(v.visible, v.pages) / c_range * c_range;
            while v_from + c_range < v.pages loop
                exit when brin_summarize_range(v.index, v_from) > 0;
                v_from := v_from + c_range;
            end loop;
            delete from dedup_bloom b
            where b.index_file = v.file or b.index_file not in (select relfilenode from pg_class);
            insert into dedup_bloom values (v.file, greatest(0, v_from - c_range));
            return true; -- to commit this before a step that may be interrupted
        end if;
        for page in v_from .. v_to - 1 by c_range loop
            perform brin_desummarize_range(v.index, page);
            perform brin_summarize_range(v.index, page);
        end loop;
        update dedup_bloom set pages = v_to where index_file = v.file;
        return true;
    end loop;
    return false;
end
$$;
