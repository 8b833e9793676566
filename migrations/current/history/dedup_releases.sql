-- Returns the releases of a message that are sent or queued. The planner inlines it.
--
--   p_scope, p_key, p_first  its row: ledger scope, primary key, first_seen_at
--   keys                     of the released copy
--
-- Older programs stored no 'document' in the request, so the copy's event supplies those facts.
create or replace function dedup_releases(p_scope text, p_key text, p_first timestamptz)
returns table (
    id uuid, at timestamptz, queued boolean, keys text[], payload bytea, mode text, canonical bytea, raw text
)
language sql stable
as $$
    select r.id,
           case when r.state = 'sent' then (r.doc->>'sentAt')::timestamptz else r.queued_at end as at,
           r.state = 'queued' as queued,
           array[r.doc->>'key', coalesce(r.doc->>'matched', e.matched)]
               || array(select jsonb_array_elements_text(r.doc#>'{document,keys}')) as keys,
           decode(r.doc->>'sha256', 'hex') as payload,
           coalesce(r.doc#>>'{document,mode}', e.mode) as mode,
           coalesce(decode(r.doc#>>'{document,canonical}', 'hex'), e.canonical) as canonical,
           concat_ws('/', r.doc#>>'{raw,topic}', r.doc#>>'{raw,partition}', r.doc#>>'{raw,offset}') as raw
    from (select r.* from public.dedup_resend r -- by the index dedup_resend_message
          where (r.doc->>'scope') || ' ' || coalesce(r.doc->>'rowKey', r.doc->>'key')
                = (p_scope || ' ' || p_key) collate "default"
            and r.doc->>'kind' = 'release'
          offset 0) r
    left join lateral (
        select e.* from public.dedup_event_sent(r.doc) e where not r.doc ? 'document' offset 0) e on true
    where r.state <> 'failed' and coalesce((r.doc->>'firstSeenAt')::timestamptz, e.row_first_seen_at) = p_first
$$;
