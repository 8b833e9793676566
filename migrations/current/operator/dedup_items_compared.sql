-- Closes the items that equal their message's last delivery or an earlier item, and notes under which rules the
-- others were compared. It returns how many it has closed.
--
--   p_doc  state.ItemResults
--
-- An item is left to be compared again if the rules or its last delivery have changed meanwhile, or if somebody is
-- deciding on it. The scope lock is not needed: a delivery that this call does not see comes after the closing.
create or replace function dedup_items_compared(p_doc jsonb) returns integer
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    x        record;
    v_item   record;
    v_last   jsonb;
    v_closed integer := 0;
begin
    if dedup_behind('{any}', '{both}') is not null
       or (select m.rules_at from dedup_meta m) is distinct from (p_doc->>'rulesAt')::timestamptz then
        return 0;
    end if;

    for x in
        select * from jsonb_to_recordset(p_doc->'items') as (
            "topicId" uuid, partition integer, "offset" bigint, "seenAt" timestamptz, "hashRules" text, equals text)
    loop
        if x.equals is null then
            update dedup_comparison c set hash_rules = x."hashRules"
            where c.ctid = (
                select o.ctid from dedup_comparison o
                where (o.topic, o.partition, o."offset", o.seen_at) = (x."topicId", x.partition, x."offset", x."seenAt")
                for update skip locked);
            continue;
        end if;

        select s.ctid as place, s as event into v_item
        from dedup_sighting s
        where (s.origin_topic, s.origin_partition, s.origin_offset) = (x."topicId", x.partition, x."offset")
          and (s.seen_at = x."seenAt") is true and s.state is not null and (s.state = 'open') is true
          -- A rejection can have given the item another reason.
          and exists (select from dedup_comparison c
                      where (c.topic, c.partition, c."offset", c.seen_at)
                            = (x."topicId", x.partition, x."offset", x."seenAt"))
        for no key update of s skip locked;
        continue when not found;

        v_last := dedup_completed_delivery(v_item.event);
        if v_last->>'name' = x.equals then
            perform dedup_close_item(v_item.place, x."seenAt", v_last->>'raw');
            v_closed := v_closed + 1;

            -- Nobody has reviewed it under the rules that called it different. Should those come back, a resend must
            -- get an item of its own, so forget the hash by which it would find this one.
            update dedup_sighting s set hash_mode = 'raw', canonical_sha256 = null
            where (s.origin_topic, s.origin_partition, s.origin_offset) = (x."topicId", x.partition, x."offset")
              and (s.seen_at = x."seenAt") is true and s.state is not null and s.reason <> 'hash.not_comparable';
        end if;
    end loop;

    for x in select p.value as pair from jsonb_array_elements(p_doc->'pairs') p loop
        v_closed := v_closed + dedup_join_items(x.pair)::integer;
    end loop;

    return v_closed;
end
$$;
