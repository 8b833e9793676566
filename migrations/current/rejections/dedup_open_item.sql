-- Gives a rejection its review item, when it is made and when it is repeated from its receipt.
create or replace function dedup_open_item(p_event dedup_action) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_facts constant jsonb := p_event.detail->'rejected';
    v_first constant timestamptz := p_event.detail->>'firstSeenAt';
begin
    -- The record of a tenant that has moved here is in the other ledger's topics.
    if v_facts ? 'review' and not p_event.detail ? 'moved' then
        -- After a restore the receipts come before the deliveries, and only they show that a version was repeated.
        update dedup_decision d set item_state = 'repeated'
        where d.item_state = 'open' and d.doc#>>'{rejected,version}' = v_facts->>'version'
          and (d.doc->>'scope', d.doc->>'key') = (p_event.scope, p_event.key) and p_event.key not like 'file:%'
          and (d.doc->>'at')::timestamptz < (v_facts->>'deliveredAt')::timestamptz;

        update dedup_decision d set item_state = 'open'
        where d.id = dedup_rejection_id(v_facts->>'delivery', decode(v_facts->>'sha256', 'hex'))
          and d.item_state is null and d.doc is not null;
    end if;

    perform dedup_follow_up(p_event.scope, p_event.key, v_first);
end
$$;
