-- Says whether two files are known to have different senders, like docalias.Sender.Differs. A folder and an
-- AS2 ID may name one partner, so across flows only the transports' senders count. The planner inlines it.
create or replace function dedup_other_sender(
    a_flow text, a_sent_by text, a_id text, b_flow text, b_sent_by text, b_id text
) returns boolean
language sql immutable
as $$
    select (public.dedup_sender(a_sent_by, a_id) <> public.dedup_sender(b_sent_by, b_id)
            and (a_flow = b_flow or public.dedup_transport_sender(a_id) <> public.dedup_transport_sender(b_id))
           ) is true
$$;
