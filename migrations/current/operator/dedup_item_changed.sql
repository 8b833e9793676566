-- Trigger function on dedup_sighting: keeps one row in dedup_waiting for each open review item. That small table
-- tells dedup_close_items cheaply whether a payload waits for review. An item that is held only because its hash
-- differs also has a row in dedup_comparison. Each starts in dedup_unsaved. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_item_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
begin
    if old.state = 'open' then
        -- Two items can have equal rows. Delete just one, and not one that another transaction is deleting.
        delete from dedup_waiting d where d.ctid = (
            select w.ctid from dedup_waiting w
            where (w.tenant, w.drift, w.hash, w.seen_at)
                  = (split_part(old.scope, ':', 1), old.status = 'DRIFT',
                     coalesce(old.canonical_sha256, old.payload_sha256), old.seen_at)
            limit 1 for update skip locked);
    end if;
    if new.state = 'open' then
        insert into dedup_waiting (seen_at, tenant, hash, drift)
        values (new.seen_at, split_part(new.scope, ':', 1),
                coalesce(new.canonical_sha256, new.payload_sha256), new.status = 'DRIFT');
    end if;

    if (old.state, old.reason) is not distinct from (new.state, new.reason) then
        return null;
    end if;
    if new.state = 'open' then
        perform dedup_note_unsaved(new, true);
    else
        perform dedup_note_unsaved(old, false);
    end if;

    if old.state = 'open' then
        delete from dedup_comparison c
        where (c.topic, c.partition, c."offset", c.seen_at)
              = (old.origin_topic, old.origin_partition, old.origin_offset, old.seen_at);
    end if;
    -- The reason names the mode under which the payload differs, while a recovery stores today's in hash_mode.
    -- Under hash: raw, the reason is null or alias.
    if new.state = 'open' and new.status = 'DRIFT' and new.origin_topic is not null
       and (new.reason is null or new.reason = 'alias' or new.reason like 'hash.%') then
        insert into dedup_comparison (seen_at, topic, partition, "offset", account, hash_rules)
        values (new.seen_at, new.origin_topic, new.origin_partition, new.origin_offset,
                split_part(new.scope, ':', 1) || ':' || new.flow,
                case when new.reason = 'hash.not_comparable' then ''
                     else coalesce(substring(new.reason from 'hash\.(.*)'), 'raw') end)
        on conflict do nothing;
    end if;
    return null;
end
$$;
