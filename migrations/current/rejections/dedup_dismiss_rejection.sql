-- Dismisses the review item of a rejected delivery. The parameters and results are those of dedup_dismiss.
create or replace function dedup_dismiss_rejection(
    p_id uuid, p_dry boolean, p_actor text, p_reason text, p_place text,
    out state text, out action bigint, out what text, out scope text, out key text
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    item dedup_decision;
begin
    -- A sender waits for this lock, so it sees the dismissal, or this sees its request.
    select d.* into item from dedup_decision d where d.id = p_id for no key update;
    what := 'drift';
    scope := item.doc->>'scope';
    key := item.doc->>'key';

    if item.item_state = 'dismissed' then
        state := 'dismissed';
        action := item.item_action;
    elsif item.item_state is distinct from 'open' then
        state := 'none';
    elsif (dedup_successor(item.doc, 'infinity')).outcome = 'repeated' then
        state := 'queued';
    elsif p_dry then
        state := 'open';
    else
        insert into dedup_action (actor, kind, scope, key, place, reason, detail)
        values (p_actor, 'dismiss', scope, key, p_place, p_reason, jsonb_build_object('what', what, 'rejection', p_id))
        returning id into action;

        update dedup_decision d set item_state = 'dismissed', item_action = action where d.id = p_id;
        state := 'dismissed';
    end if;
end
$$;
