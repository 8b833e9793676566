-- Returns the deliveries of a message that a release cannot compare by their stored hash, and so must read from Kafka:
--
--     an invoice goes to clean, and an operator then changes the flow's hash mode
--     its resend has another hash, is held, and a clerk asks to release it
--
-- A new key version or program has the same effect. It looks at the first copy and the last ten corrections and
-- releases. Any other has been replaced, so sending it again doubles nothing.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   p_doc                    see dedup_advance_resend
--   how … raw                as in dedup_delivered
--   equal                    to the released copy: by the caller's comparison, or else by the stored
--                            hashes. Null if neither can tell.
--   unread                   the caller has not tried to compare it yet
create or replace function dedup_rehashed_deliveries(p_scope text, p_key text, p_first timestamptz, p_doc jsonb)
returns table (
    how text, at timestamptz, id uuid, queued boolean, raw text,
    payload bytea, record_time timestamptz, equal boolean, unread boolean
)
language plpgsql stable rows 1
as $$
declare
    outdated record;
begin
    if not p_doc ? 'compared' then
        return;
    end if;

    for outdated in
        select v.payload, v.record_time,
               coalesce((p_doc->'compared'->>encode(v.payload, 'hex'))::boolean, case
                   when v.mode is distinct from c.mode then null
                   when v.canonical = c.canonical then true
                   when c.revised and p_first <= m.hashes_revised_at then null
                   else false end) as equal,
               not p_doc->'compared' ? encode(v.payload, 'hex') as unread
        from (-- The first copy.
              select d.payload_sha256, d.hash_mode::text, d.canonical_sha256, d.record_time from dedup_ledger d
              where d.ctid = any(dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
              union all
              -- The last corrections and observed changes, as in dedup_last_delivery.
              (select s.payload_sha256, s.hash_mode::text, s.canonical_sha256, s.record_time
               from (select s.* from dedup_sighting s
                     where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope
                       and s.seen_at >= p_first - interval '1 hour'
                       and (s.reason = 'correction' or (s.delivered_as = 'observed' and s.status = 'DRIFT'))
                     order by s.seen_at desc, s.origin_offset desc offset 0) s
               where s.row_first_seen_at = p_first and s.reason is distinct from 'drift.repeated' limit 10)
              union all
              -- The last releases.
              (select r.payload, r.mode, r.canonical, null from dedup_releases(p_scope, p_key, p_first) r
               order by r.at desc limit 10)
             ) v (payload, mode, canonical, record_time),
             -- The copy to release. It is revised if release 0.3.0 may have hashed it otherwise.
             (select p_doc#>>'{document,mode}', decode(p_doc#>>'{document,canonical}', 'hex'),
                     (p_doc->>'revised')::boolean) c (mode, canonical, revised),
             dedup_meta m
        where v.payload <> decode(p_doc->>'sha256', 'hex')
          -- Under 0.4.0, hashes_revised_at did not follow a rollout, so a revised hash is always checked.
          and (v.mode is distinct from c.mode or c.revised or p_first <= greatest(m.hashes_revised_at, m.rules_at))
    loop
        return query
        select d.*, outdated.payload, outdated.record_time, outdated.equal, outdated.unread
        from dedup_delivered(p_scope, p_key, p_first, outdated.payload, null, null) d;
    end loop;
end
$$;
