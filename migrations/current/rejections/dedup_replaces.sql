-- Says whether a later version makes a rejected one needless. It is null if the ledger cannot tell, because
-- only the preset stores kinds, or because only observe mode has let the version through. The planner inlines it.
--
--   p_how, p_kind  of the later version, as in dedup_versions
create or replace function dedup_replaces(p_how text, p_kind text, p_rejected_kind text) returns boolean
language sql immutable
as $$
    select case
        when p_kind = 'change' then false -- it is of no use without its order
        when public.dedup_is_file(p_kind) then false
        when p_how = 'observed' then null
        when p_kind in ('cancellation', 'other') then true
        when p_rejected_kind = 'change' then false -- the change had overtaken this order
        when p_rejected_kind = 'blanket' and p_kind = 'release' then false
        when p_how = 'release' or p_kind is not null then true
    end
$$;
