-- Trigger function on dedup_decision: the review item of a rejection has opened or closed.
-- Runs with the owner's privileges.
-- Only the owner may call it.
create or replace function dedup_rejection_changed() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
begin
    if new.item_state = 'open' then
        perform dedup_note_unsaved(dedup_rejection_item(new), true);
    else
        perform dedup_note_unsaved(dedup_rejection_item(old), false); -- an erasure has removed the new doc
    end if;
    return null;
end
$$;
