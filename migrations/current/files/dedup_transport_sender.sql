-- Returns the sender that a transport ID names, or null, like docalias.TransportSender. The planner inlines it.
create or replace function dedup_transport_sender(p_id text) returns text
language sql immutable
as $$
    select substring(p_id from '^[^:]*:([^/]+)/')
$$;
