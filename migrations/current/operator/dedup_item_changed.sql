-- Trigger function on dedup_sighting: keeps one row in dedup_waiting for each open review item. That small table
-- tells dedup_close_items_1 cheaply whether a payload waits for review. Runs with the owner's privileges.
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
    return null;
end
$$;
