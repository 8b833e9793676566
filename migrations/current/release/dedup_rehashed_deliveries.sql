-- Returns the deliveries of a message that a release cannot compare by their stored hash, and so must read from Kafka:
--
--     an invoice goes to clean, and an operator then changes the flow's hash mode
--     its resend has another hash, is held, and a clerk asks to release it
--
-- A new key version or program has the same effect. It looks at the first copy and the last ten corrections and
-- releases. Any other has been replaced, so sending it again doubles nothing. The planner inlines it.
--
--   p_scope, p_key, p_first   the message's row: ledger scope, primary key, first_seen_at
--   r                         its copy is revised if release 0.3.0 may have hashed it otherwise
--   p_revised_at, p_rules_at  hashes_revised_at and rules_at of dedup_meta
--   how … raw                 as in dedup_delivered
--   equal                     to the released copy: by the caller's comparison, or else by the stored
--                             hashes. Null if neither can tell.
--   unread                    the caller has not tried to compare it yet
create or replace function dedup_rehashed_deliveries(
    p_scope text, p_key text, p_first timestamptz, r dedup_request, p_revised_at timestamptz, p_rules_at timestamptz
)
returns table (
    how text, at timestamptz, id uuid, queued boolean, raw text,
    payload bytea, record_time timestamptz, equal boolean, unread boolean
)
language sql stable
as $$
    select d.*, v.payload, v.record_time,
           coalesce((r.compared->>encode(v.payload, 'hex'))::boolean, case
               when v.mode is distinct from r.mode then null
               when v.canonical = r.canonical then true
               when r.revised and p_first <= p_revised_at then null
               else false end),
           not r.compared ? encode(v.payload, 'hex')
    from (select v.*
          from (-- The first copy.
                select d.payload_sha256, d.hash_mode::text, d.canonical_sha256, d.record_time
                from public.dedup_ledger d
                where d.ctid = any(public.dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
                union all
                -- The last corrections and observed changes, as in dedup_last_delivery.
                (select s.payload_sha256, s.hash_mode::text, s.canonical_sha256, s.record_time
                 from (select s.* from public.dedup_sighting s
                       where coalesce(s.row_key, s.key) || ' ' || s.scope = p_key || ' ' || p_scope
                         and s.seen_at >= p_first - interval '1 hour'
                         and (s.reason = 'correction' or (s.delivered_as = 'observed' and s.status = 'DRIFT'))
                       order by s.seen_at desc, s.origin_offset desc offset 0) s
                 where s.row_first_seen_at = p_first and s.reason is distinct from 'drift.repeated' limit 10)
                union all
                -- The last releases.
                (select q.payload, q.mode, q.canonical, null from public.dedup_releases(p_scope, p_key, p_first) q
                 order by q.at desc limit 10)
                offset 0) v (payload, mode, canonical, record_time)
          where r.compared is not null and v.payload <> r.payload
            -- Under 0.4.0, hashes_revised_at did not follow a rollout, so a revised hash is always checked.
            and (v.mode is distinct from r.mode or r.revised or p_first <= greatest(p_revised_at, p_rules_at))
          offset 0) v,
         public.dedup_delivered(p_scope, p_key, p_first, v.payload, null, null) d
$$;
