-- Returns the keys in the items topic that are no longer needed, as state.SavedCheck. Those of an erased tenant go
-- at once. The others are checked daily, and go 7 days after a check has found their item closed, so that a wrong
-- dismissal can be undone. A legal hold keeps them all.
--
--   p_log  state.SavedLog
--
-- It returns none during a recovery, when the ledger may lack an open item or a hold.
create or replace function dedup_saved_to_delete(p_log jsonb) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_limit   constant integer := 1000;
    v_topic   constant text := p_log->>'topic';
    v_group   constant text := p_log->>'group';
    v_keys    text[];
    v_checked integer;
begin
    if dedup_behind('{any}', '{both}') is not null then
        return '{}';
    end if;

    v_keys := array(
        select s.key
        from (select d.doc->>'place' as tenant, max((d.doc->>'at')::timestamptz) as at
              from dedup_decision d where d.kind = 'tenant.erase' and d.doc is not null group by 1) e,
             lateral (select s.* from dedup_saved s
                      where s.tenant = e.tenant and s.seen_at <= e.at and not dedup_held(e.tenant) offset 0) s
        where (s.topic, s.group_name) is not distinct from (v_topic, v_group)
          and not exists (select from dedup_open_at(s.item_topic, s.item_partition, s.item_offset))
        limit v_limit);
    if v_keys <> '{}' then
        return jsonb_build_object('keys', v_keys, 'more', true);
    end if;

    with due as (
        select s.key, s.tenant,
               case when not exists (select from dedup_open_at(s.item_topic, s.item_partition, s.item_offset))
                    then coalesce(s.closed_at, now()) end as closed_at
        from dedup_saved s
        where s.topic = v_topic and s.group_name = v_group and s.check_at <= now()
        order by s.check_at
        limit v_limit
    ), judged as (
        select d.*, (d.closed_at <= now() - interval '7 days' and not dedup_held(d.tenant)) is true as ended from due d
    ), kept as (
        update dedup_saved s set closed_at = j.closed_at, check_at = now() + interval '1 day'
        from judged j where s.key = j.key and not j.ended
    )
    select array_agg(j.key) filter (where j.ended), count(*) into v_keys, v_checked from judged j;

    return jsonb_build_object('keys', v_keys, 'more', v_checked = v_limit);
end
$$;
