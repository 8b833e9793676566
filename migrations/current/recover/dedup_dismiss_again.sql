-- Closes a review item that a restore has opened again. The item and the receipt of its dismissal can come back
-- in either order, so this is called for both.
--
--   p_item  a rejection's ID, or the origin of an event or gap as dedup_dismiss audits it
create or replace function dedup_dismiss_again(p_item text) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    -- kafka:topic/partition/epoch/offset, or api:client/attempt
    v_parts   constant text[] := string_to_array(substr(p_item, strpos(p_item, ':') + 1), '/');
    dismissal record;
begin
    for dismissal in
        select d.item_action as action, d.doc->'dismissed' as facts, (d.doc->>'at')::timestamptz as at,
               split_part(d.doc->>'scope', ':', 1) as tenant, d.doc->>'key' as key
        from dedup_decision d
        where d.kind = 'dismiss'
          and coalesce(d.doc#>>'{dismissed,rejection}', d.doc#>>'{dismissed,origin}') = p_item collate "default"
    loop
        if dismissal.facts ? 'rejection' then
            update dedup_decision d set item_state = 'dismissed', item_action = dismissal.action
            where d.id = p_item::uuid and d.item_state in ('open', 'held', 'replaced');

        elsif dismissal.facts->>'what' = 'gap' then
            -- A gap that has grown has lost records which nobody has looked at.
            update dedup_gap g set acknowledged_at = dismissal.at, action = dismissal.action
            where g.topic_id = v_parts[1]::uuid and g.partition = v_parts[2]::integer and g.acknowledged_at is null
              and g.from_offset >= (dismissal.facts->>'from')::bigint
              and g.to_offset <= (dismissal.facts->>'to')::bigint;

        elsif p_item like 'kafka:%' then
            update dedup_sighting s set state = 'dismissed', action = dismissal.action
            where s.origin_topic = v_parts[1]::uuid and s.origin_partition = v_parts[2]::integer
              and s.origin_offset = v_parts[4]::bigint and s.origin_epoch = v_parts[3]::integer
              and s.state is not null and (s.state = 'open') is true; -- not by the index of all open items

        else
            update dedup_sighting s set state = 'dismissed', action = dismissal.action
            where s.origin_client = v_parts[1] and s.origin_attempt = array_to_string(v_parts[2:], '/')
              and s.state is not null and (s.state = 'open' and s.seen_at <= dismissal.at) is true
              and split_part(s.scope, ':', 1) = dismissal.tenant and (s.key <> dismissal.key) is not true;
        end if;
    end loop;
end
$$;
