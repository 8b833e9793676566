-- Returns the other ledger scopes in which a document's peers may have delivered it. The planner inlines it.
--
-- What the two scopes of the channels mean to each other is decided by dedup_look_up. A further destination
-- gets its own copy of each message.
create or replace function dedup_peer_scopes(p_at timestamptz, p_scope text, p_peers text)
returns table (scope text, max_window integer)
language sql stable
as $$
    select s.scope, s.max_window
    from public.dedup_scope s
    where s.scope > split_part(p_scope, ':', 1) || ':' and s.scope < split_part(p_scope, ':', 1) || ';'
      and s.scope <> p_scope
      and case when public.dedup_is_shared(s.scope) then s.max_window > 0 and not public.dedup_is_shared(p_scope)
               when s.documents_until > p_at and s.scope not like '%:\_to.%'
               then public.dedup_is_peer(p_peers, split_part(s.scope, ':', 2)) end
$$;
