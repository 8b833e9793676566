-- Sets the legal holds again that dedup_decisions has found lost, unless they were lifted later. Call it after
-- the last receipt. It runs with the owner's privileges and never lifts a hold, so that neither the filter's
-- role nor a forged receipt can.
create or replace function dedup_repeat_holds() returns void
language sql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
    with lost as (
        update dedup_decision d set item_state = null where d.kind = 'tenant.hold' and d.item_state = 'lost'
        returning d.doc->>'place' as tenant, d.doc->>'hold' as name, (d.doc->>'at')::timestamptz as at
    )
    insert into dedup_tenant as t (tenant, held, holds)
    select h.tenant, true, array_agg(distinct h.name) from lost h
    where not exists (select from dedup_decision r
                      where r.kind = 'tenant.release' and (r.doc->>'place', r.doc->>'hold') = (h.tenant, h.name)
                        and (r.doc->>'at')::timestamptz > h.at)
    group by h.tenant
    on conflict (tenant) do update set held = true, holds = array(
        select distinct unnest(
            case when not t.held then '{}' when t.holds = '{}' then '{unnamed}' else t.holds end || excluded.holds)
        order by 1)
$$;
