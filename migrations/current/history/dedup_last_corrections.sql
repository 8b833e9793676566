-- Names a message's last ten corrections that are not rejected. A release stores them as state.Resend.Follows, so
-- that it still counts as later after a recovery, which gives events new times. Only the last one matters, but the
-- consumer may yet reject it.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_release                the one that asks
create or replace function dedup_last_corrections(p_scope text, p_key text, p_first timestamptz, p_release uuid)
returns text[]
language plpgsql stable
as $$
begin
    if not public.dedup_may_have_versions(p_scope, p_key, p_first, p_release) then
        return '{}';
    end if;

    return array(
        select v.delivery from public.dedup_versions(p_scope, p_key, p_first) v
        where v.how in ('correction', 'observed') and not v.rejected
        order by v.at desc, v."offset" desc
        limit 10);
end
$$;
