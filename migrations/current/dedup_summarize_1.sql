-- Adds a month's pages from p_from to before p_to to its bloom index, which only the owner may do.
-- Returns false if a vacuum, an index build or another call has the month.
create or replace function dedup_summarize_1(p_month regclass, p_from bigint, p_to bigint) returns boolean
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_index regclass;
begin
    if not exists (select from pg_inherits where inhrelid = p_month and inhparent = 'public.dedup_ledger'::regclass) then
        raise exception '% is not a month of dedup_ledger', p_month using errcode = 'wrong_object_type';
    end if;
    -- Waiting for this lock would cancel an autovacuum.
    execute format('lock table %s in share update exclusive mode nowait', p_month);
    select i.indexrelid into v_index from pg_index i join pg_class c on c.oid = i.indexrelid
    where i.indrelid = p_month and i.indisvalid and c.relname like '%\_payload\_bloom';
    perform brin_summarize_range(v_index, page) from generate_series(p_from, p_to - 1, 64) page;
    return true;
exception when lock_not_available then
    return false;
end
$$;
