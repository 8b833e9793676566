-- A step of dedup_learn: creates and locks the ledger scopes, which are distinct.
create or replace function dedup_learn_lock_scopes(p_scopes text[]) returns void
language plpgsql volatile
as $$
declare
    v_locked integer;
begin
    insert into dedup_scope (scope, gate)
    select s, dedup_gate_kafka() from unnest(p_scopes) s order by s collate "C" on conflict do nothing;

    select count(*) into v_locked
    from (select s.scope from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update) x;
    if v_locked < coalesce(cardinality(p_scopes), 0) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
end
$$;
