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
    c_results constant dedup_item_results := jsonb_populate_record(null::dedup_item_results, p_doc);
    x         dedup_item;
    v_pair    dedup_item_pair;
    v_closed  integer;
begin
    if dedup_behind('{any}', '{both}') is not null
       or (select m.rules_at from dedup_meta m) is distinct from c_results."rulesAt" then
        return 0;
    end if;

    for x in select * from unnest(c_results.items) i where i.equals is null loop
        update dedup_comparison c set hash_rules = x."hashRules"
        where c.ctid = (
            select o.ctid from dedup_comparison o
            where (o.topic, o.partition, o."offset", o.seen_at) = (x."topicId", x.partition, x."offset", x."seenAt")
            for update skip locked);
    end loop;

    v_closed := dedup_close_compared(array(select i from unnest(c_results.items) i where i.equals is not null));

    for v_pair in select * from unnest(c_results.pairs) loop
        v_closed := v_closed + dedup_join_items(v_pair)::integer;
    end loop;
    return v_closed;
end
$$;
