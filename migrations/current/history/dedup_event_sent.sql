-- Returns the event of the record that a release or redrive sends. p_doc is its state.Resend.
-- It is not inlined, because most statements that name it never call it, and would still open each month.
--
-- A receipt of release 0.2.0 has no topic ID. Among topics of one name, the payload hash and,
-- for a release, the tenant and key select its event.
create or replace function dedup_event_sent(p_doc jsonb) returns table (
    place tid, seen_at timestamptz, scope text, key text,
    status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea
)
language plpgsql stable strict rows 1
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    return query
    select e.*
    from public.dedup_position p,
         (values (null), (p_doc->>'key')) k (key), -- a review item under any key, or else any event under this one
         public.dedup_event_of(p_doc->>'scope', k.key, decode(p_doc->>'sha256', 'hex'),
                                 p.topic_id, p.partition, null, (p_doc#>>'{raw,offset}')::bigint) e
    where p.partition = (p_doc#>>'{raw,partition}')::integer
      and coalesce(p.topic_id = (p_doc->>'rawTopicId')::uuid, p.topic = p_doc#>>'{raw,topic}')
      and e.payload = decode(p_doc->>'sha256', 'hex')
      and (p_doc ? 'rawTopicId' or p_doc->>'kind' <> 'release'
           or (split_part(e.scope, ':', 1), e.key) = (split_part(p_doc->>'scope', ':', 1), p_doc->>'key'))
    limit 1;
end
$$;
