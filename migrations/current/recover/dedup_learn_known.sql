-- A step of dedup_learn_rows: returns the lines of the NEW outputs whose record has its primary row.
--
--   p_stored  from dedup_learn_digests
create or replace function dedup_learn_known(p_outputs dedup_output[], p_stored bigint[]) returns integer[]
language plpgsql volatile
as $$
begin
    return array(
        select o.line
        from (select x.* from unnest(p_outputs) x
              where x.status = 'NEW' and (x.h in (select unnest(p_stored))) is true -- see dedup_live_rows
              offset 0) o
        where exists (
            select
            from (select d.* from dedup_ledger d
                  where d.h + 0 = o.h and d.window_end = o.window_end and o.window_end is not null
                  union all
                  select d.* from dedup_ledger d
                  where d.h = o.h and (o.window_end is null or dedup_untimed(o.scope, o.first_seen_at))
                  offset 0) d
            where d.key = o.key and d.scope = o.scope
              and d.origin_offset = o."offset" and d.origin_epoch = o.epoch
              and d.origin_partition = o.partition and d.origin_topic = o.topic));
end
$$;
