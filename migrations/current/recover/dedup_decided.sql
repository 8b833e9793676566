-- Trigger function: gives each audit event of a decision that must survive a restore a row in
-- dedup_decision, in the same transaction. Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_decided() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set jit = off
as $$
declare
    v_receipt constant jsonb := dedup_decision_of(new);
begin
    insert into dedup_decision (id, kind, doc)
    select (v_receipt->>'id')::uuid, new.kind, v_receipt where v_receipt is not null
    on conflict do nothing;
    -- The counts of a tenant that has moved stay behind.
    if new.kind = 'reject' and new.detail ? 'rejected' and not new.detail ? 'moved'
       and not dedup_erased_after(new.scope, new.at) then
        insert into dedup_handled (scope, hour, kind, count)
        values (split_part(new.scope, ':', 1) || ':' || (new.detail#>>'{rejected,flow}'), date_trunc('hour', new.at, 'UTC'), 'rejected', 1);
    end if;
    if new.kind = 'reject' and new.detail ? 'rejected' then
        perform dedup_open_item(new);
    end if;
    if new.kind = 'dismiss' then -- for dedup_dismiss_again
        update dedup_decision d set item_action = new.id where d.id = (v_receipt->>'id')::uuid;
    end if;
    if new.kind in ('tenant.erase', 'tenant.reinstate') then
        -- Their receipts can arrive in either order.
        update dedup_decision d set doc = null, written_to = '', erase_table = null, erase_page = 0
        where d.kind = 'tenant.erase' and d.doc->>'place' = new.place and dedup_reinstated(new.place, (d.doc->>'at')::timestamptz);
        update dedup_tenant t set erased_at = null, erasing = false, kept_archive = false
        where t.tenant = new.place and dedup_reinstated(t.tenant, t.erased_at);
    end if;
    if new.kind = 'tenant.erase' and new.detail->>'state' = 'done' and not dedup_reinstated(new.place, new.at) then
        -- These receipts name the tenant's keys, and its erasure makes them needless.
        update dedup_decision d set doc = null, written_to = '', item_state = null
        where d.kind in ('feed.answer', 'reopen', 'reject', 'dismiss')
          and split_part(d.doc->>'scope', ':', 1) = new.place and (d.doc->>'at')::timestamptz <= new.at;
    end if;
    return null;
end
$$;
