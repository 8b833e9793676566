-- Returns the sender of a file, or null. Older releases stored only its transport ID. The planner inlines it.
create or replace function dedup_sender(p_sent_by text, p_id text) returns text
language sql immutable
as $$
    select coalesce(p_sent_by, public.dedup_transport_sender(p_id))
$$;
