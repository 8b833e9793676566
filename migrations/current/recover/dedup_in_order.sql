-- Trigger function: gives a decision a later time than those that it overrules, even if the clock was set back.
-- Verdicts and restores take the decision with the latest time for the current one.
-- Only the owner may call it.
create or replace function dedup_in_order() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_last timestamptz;
begin
    if new.kind = 'config.activate' then
        select max((d.doc->>'at')::timestamptz) into v_last from dedup_decision d where d.kind = new.kind;
        new.at := greatest(new.at, (select m.rules_at from dedup_meta m));
    elsif new.kind = 'feed.answer' then
        select max((d.doc->>'at')::timestamptz) into v_last from dedup_decision d
        where d.doc->>'key' = new.key collate "default"
          and (d.doc->>'key' like 'feed:%' or d.doc->>'key' like 'content:%') -- each has an index
          and (d.kind, d.doc->>'scope') is not distinct from (new.kind, new.scope);
    else
        select max((d.doc->>'at')::timestamptz) into v_last from dedup_decision d
        where d.kind in ('tenant.hold', 'tenant.release', 'tenant.erase') and d.doc->>'place' = new.place;
    end if;
    new.at := greatest(new.at, v_last + interval '1 microsecond');
    return new;
end
$$;
