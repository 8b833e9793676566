-- Gives open items their hash under the activated rules, so that a retry finds its item and opens no other.
-- It returns, as state.ItemPair, the open items that now have the hash of an earlier one of their message.
--
--   p_doc  rulesAt, and items as state.ItemHash
--
-- A delivery parts the items before it from those after it, because a later one may change the message back.
create or replace function dedup_rehash_items(p_doc jsonb) returns jsonb
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    c_hashes   constant dedup_item_results := jsonb_populate_record(null::dedup_item_results, p_doc);
    x          dedup_item;
    v_item     dedup_sighting;
    v_rehashed dedup_sighting[] := '{}';
begin
    if dedup_behind('{any}', '{both}') is not null
       or (select m.rules_at from dedup_meta m) is distinct from c_hashes."rulesAt" then
        return null;
    end if;

    for x in select * from unnest(c_hashes.items) loop
        v_item := dedup_lock_item(x."topicId", x.partition, x."offset", x."seenAt");
        continue when v_item.seen_at is null;

        v_item.hash_mode := x.mode;
        v_item.canonical_sha256 := decode(x.canonical, 'hex');
        update dedup_sighting s set hash_mode = v_item.hash_mode, canonical_sha256 = v_item.canonical_sha256
        where (s.origin_topic, s.origin_partition, s.origin_offset) = (x."topicId", x.partition, x."offset")
          and (s.seen_at = x."seenAt") is true and s.state is not null;
        v_rehashed := v_rehashed || v_item;
    end loop;

    return (
        with versions as materialized (
            select v.*, row_number() over () as version,
                   (select d.last from dedup_completed_delivery(v_rehashed[v.nth]) d) as last
            from (select r.scope, coalesce(r.row_key, r.key) as key, r.row_first_seen_at, r.hash_mode,
                         r.canonical_sha256, min(r.ordinality)::integer as nth
                  from unnest(v_rehashed) with ordinality r
                  group by 1, 2, 3, 4, 5) v
        ), items as materialized (
            select v.version, c.account, e.seen_at, e."offset",
                   not (v.last->>'original')::boolean and e.seen_at >= (v.last->>'at')::timestamptz as after_delivery,
                   jsonb_build_object(
                       'topicId', e.topic, 'partition', e.partition, 'offset', e."offset", 'seenAt', e.seen_at,
                       'account', c.account, 'sha256', encode(e.payload, 'hex'), 'topic', p.topic) as item
            from versions v,
                 dedup_equal_drifts(v.scope, v.key, v.row_first_seen_at, (v_rehashed[v.nth]).payload_sha256,
                                    v.hash_mode, v.canonical_sha256) e,
                 lateral (select c.account from dedup_comparison c
                          where (c.topic, c.partition, c."offset", c.seen_at)
                                = (e.topic, e.partition, e."offset", e.seen_at)
                          offset 0) c,
                 lateral (select p.topic from dedup_position p
                          where p.topic_id = e.topic and p.partition = e.partition and p.w_offset > e."offset"
                          offset 0) p
            where v.last ? 'name' and e.state = 'open' and e.delivered_as is null
        )
        select jsonb_agg(jsonb_build_object('first', i.first, 'later', i.item))
        from (select i.item, first_value(i.item) over (
                         partition by i.version, i.account, i.after_delivery order by i.seen_at, i."offset") as first
              from items i) i
        where i.item <> i.first);
end
$$;
