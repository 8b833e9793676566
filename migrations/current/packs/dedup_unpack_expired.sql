-- Unpacks those packs in p_pages pages of one month from which dedup_purge may delete an event, and returns the
-- number of their events. It takes no scope lock, and leaves a pack that a registration is unpacking.
--
--   p_after  purge_after in seconds by tenant:flow
create or replace function dedup_unpack_expired(p_month timestamptz, p_page bigint, p_pages integer, p_after jsonb)
returns bigint
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_end     constant timestamptz := (p_month at time zone 'UTC' + interval '1 month') at time zone 'UTC';
    v_from    constant tid := format('(%s,0)', p_page);
    v_to      constant tid := format('(%s,0)', p_page + p_pages);
    v_horizon constant timestamptz := dedup_purge_horizon();
    v_after   jsonb; -- by tenant, the shortest: an event goes with its row, which can be of another flow
    v_pack    record;
    v_events  bigint := 0;
begin
    select jsonb_object_agg(t.tenant, t.seconds) into v_after
    from (select split_part(a.key, ':', 1) as tenant, min(a.value::integer) as seconds
          from jsonb_each(p_after) a group by 1) t
    where not dedup_held(t.tenant);

    for v_pack in
        select p.origin_topic, p.origin_partition, p.origin_epoch, p.origin_offsets
        from dedup_pack p
        where p.seen_at >= p_month and p.seen_at < v_end and p.ctid >= v_from and p.ctid < v_to
          and greatest(p.seen_at, p.expires_at)
              < v_horizon - make_interval(secs => (v_after ->> split_part(p.scope, ':', 1))::integer)
        for update skip locked
    loop
        perform dedup_unpack(
            v_pack.origin_topic, v_pack.origin_partition, v_pack.origin_epoch, v_pack.origin_offsets[1]);
        v_events := v_events + cardinality(v_pack.origin_offsets);
    end loop;

    return v_events;
end
$$;
