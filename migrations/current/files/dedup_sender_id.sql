-- Returns a text that the files of one sender share, like docalias.Sender.ID. The planner inlines it.
create or replace function dedup_sender_id(p_flow text, p_sent_by text, p_id text) returns text
language sql immutable
as $$
    select case when public.dedup_sender(p_sent_by, p_id) = public.dedup_transport_sender(p_id)
                then public.dedup_transport_sender(p_id)
                else p_flow || '/' || p_sent_by end
$$;
