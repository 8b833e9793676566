-- Returns the next open items of some groups as state.OpenItem, in the order of their raw records.
--
--   p_query  state.ItemQuery
--
-- It returns none during a recovery, when the ledger may lack a later delivery, a rejection or an activation.
create or replace function dedup_items_to_compare(p_query jsonb) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_limit     constant integer := p_query->>'limit';
    v_topic     constant uuid := p_query#>>'{after,topicId}';
    v_partition constant integer := p_query#>>'{after,partition}';
    v_offset    constant bigint := p_query#>>'{after,offset}';
    v_seen_at   constant timestamptz := p_query#>>'{after,seenAt}';
begin
    if dedup_behind('{any}', '{both}') is not null then
        return null;
    end if;

    return (
        with page as (
            select c.*
            from jsonb_to_recordset(p_query->'groups') g (account text, "hashRules" text),
                 lateral (select c.* from dedup_comparison c
                          where c.account = g.account and c.hash_rules = g."hashRules"
                            and (c.topic, c.partition, c."offset", c.seen_at)
                                > (v_topic, v_partition, v_offset, v_seen_at)
                          order by c.account, c.hash_rules, c.topic, c.partition, c."offset", c.seen_at
                          limit v_limit) c
            order by c.topic, c.partition, c."offset", c.seen_at
            limit v_limit
        )
        select jsonb_agg(
            jsonb_build_object(
                'topicId', c.topic, 'partition', c.partition, 'offset', c."offset", 'seenAt', c.seen_at,
                'account', c.account, 'hashRules', c.hash_rules,
                'topic', (select p.topic from dedup_position p where p.topic_id = c.topic and p.partition = c.partition)
            ) || coalesce(e.facts, '{}')
            order by c.topic, c.partition, c."offset", c.seen_at)
        from page c
        left join lateral (
            select jsonb_build_object(
                       'key', s.key, 'sha256', encode(s.payload_sha256, 'hex'), 'recordTime', s.record_time,
                       'last', (select d.last from dedup_completed_delivery(s) d)) as facts
            from dedup_sighting s
            where (s.origin_topic, s.origin_partition, s.origin_offset) = (c.topic, c.partition, c."offset")
              and (s.seen_at = c.seen_at) is true and s.state is not null and (s.state = 'open') is true
            limit 1) e on true);
end
$$;
