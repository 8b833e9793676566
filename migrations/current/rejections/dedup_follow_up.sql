-- Brings the review items of a message's rejected deliveries up to date. Whatever adds a delivery, a rejection or
-- a held copy calls it. The state follows from what is stored, so a recovery may restore that in any order.
--
--   open       it waits for a person
--   held       the item of a held copy stands in for it
--   replaced   see dedup_successor. It opens again if the replacement is rejected too.
--   repeated   see dedup_successor. This is final.
--   dismissed  it never opens again
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
create or replace function dedup_follow_up(p_scope text, p_key text, p_first timestamptz) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    item      record;
    v_outcome text;
    v_state   text;
begin
    for item in
        select d.id, d.doc, d.item_state, r.action
        from dedup_rejections(p_scope, p_key, p_first) r,
             lateral (select d.* from dedup_decision d
                      where d.id = dedup_rejection_id(r.facts->>'delivery', r.payload) offset 0) d
        where d.item_state <> 'repeated'
        order by d.id
    loop
        v_outcome := (dedup_successor(item.doc, '-infinity')).outcome;
        v_state := case
            when v_outcome = 'repeated' then v_outcome
            when item.item_state = 'dismissed' then item.item_state
            when v_outcome = 'replaced' then v_outcome
            when dedup_held_instead(item.doc, item.action) then 'held'
            else 'open' end;

        if v_state <> item.item_state then
            update dedup_decision d set item_state = v_state where d.id = item.id and d.item_state = item.item_state;
        end if;
    end loop;
end
$$;
