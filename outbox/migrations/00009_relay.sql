-- +goose Up
-- +goose StatementBegin

-- The relay's functions pin their plans: a queue's size changes faster than its statistics.

-- Appends an event. A long outage keeps the first event and the latest ones.
create function dedup_outbox_log(history jsonb, attempt int, code text) returns jsonb language sql stable
return case when jsonb_array_length(history) < 250 then history else history - 1 end
  || jsonb_build_object('attempt', attempt, 'at', now(), 'code', code);

-- Locks up to room due messages. routes maps partners to their destination and failures, if they have any.
--
--   partners  null means all
--   own       the url, dir and topic of the relay's sender; null takes all partners that have a destination
--   busy      the sends in progress, by partner
--   held      the bytes of their payloads over 32 KiB, by partner
--
-- A large payload is taken while the relay holds under 40 MiB and its partner under 8 MiB. So one
-- message of any size always fits, and a slow partner leaves room for the others.
create function dedup_outbox_pick(partners text[], own text[], busy jsonb, held jsonb, room int, partner_room int, out ids bigint[], out routes jsonb)
language plpgsql as $$
declare
  m record;
  total bigint := 0;
  its bigint;
begin
  ids := '{}';
  routes := '{}';
  if held <> '{}' then
    total := (select sum(value::bigint) from jsonb_each_text(held));
  end if;
  for m in
    select a.partner, a.route, due.id, due.size
    from (
      select partner, case when failures > 0 then 1 else partner_room end - coalesce((busy ->> partner)::int, 0) as free,
        case when failures > 0 or url || dir || topic <> '' then
          jsonb_build_object('url', url, 'dir', dir, 'suffix', suffix, 'topic', topic, 'scope', scope, 'failures', failures) end as route
      from dedup_outbox_agreement
      where (partners is null or partner = any(partners)) and coalesce(greatest(paused_until, retry_after) <= now(), true)
        and case when own is null then url || dir || topic <> '' else url || dir || topic = '' or array[url, dir, topic] = own end
      order by random()) a,
    lateral (
      select * from (
        select id, length(payload) as size from dedup_outbox
        where due_at <= now() and id = (
          select id from dedup_outbox where partner = a.partner and finished_at is null and seq is not null order by seq limit 1)
        for update skip locked) head
      union all
      select * from (
        select id, length(payload) from dedup_outbox
        where partner = a.partner and finished_at is null and seq is null and due_at <= now()
        order by due_at limit greatest(0, least(room, a.free))
        for update skip locked) unordered
    ) due
  loop
    if m.size > 32 << 10 then
      its := coalesce((held ->> m.partner)::bigint, 0);
      continue when total >= 40 << 20 or its >= 8 << 20;
      held := held || jsonb_build_object(m.partner, its + m.size);
      total := total + m.size;
    end if;
    if m.route is not null and not routes ? m.partner then
      routes := routes || jsonb_build_object(m.partner, m.route);
    end if;
    ids := array_append(ids, m.id);
    exit when cardinality(ids) >= room;
  end loop;
end $$;

-- Leases the messages that dedup_outbox_pick chooses; those out of attempts are returned as dead
-- instead. Large payloads are left out, so that a slow link to the database holds up no claim.
create function dedup_outbox_lease(partners text[], own text[], busy jsonb, held jsonb, room int, partner_room int, lease interval, max_attempts int)
returns table (id bigint, partner text, key text, envelope text, payload bytea, size int, headers jsonb,
  attempt int, attempts_used int, status text, code text, route jsonb) language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  picked record := dedup_outbox_pick(partners, own, busy, held, room, partner_room);
  ids bigint[] := picked.ids;
  routes jsonb := picked.routes;
begin
  return query
  update dedup_outbox o set (status, leased, attempts, due_at, code, history) = (
    select case when alive then 'pending' else 'dead' end, alive, o.attempts + alive::int,
      case when alive then now() + lease end, coalesce(expired, o.code),
      case when expired is null then o.history else dedup_outbox_log(o.history, o.attempts, expired) end
    from (select o.attempts - o.attempts_before_retry < max_attempts as alive,
      case when o.leased then 'lease.expired' when o.status = 'sent' then 'receipt.timeout' end as expired) s)
  where o.id = any(ids)
  returning o.id, o.partner, o.key collate "default", o.envelope, case when length(o.payload) <= 32 << 10 then o.payload end, length(o.payload),
    o.headers, o.attempts, o.attempts - o.attempts_before_retry, o.status, o.code, routes -> o.partner;
end $$;

-- For relays of release 0.2. They ignore destinations, so they get only partners without one.
create or replace function dedup_outbox_claim(partners text[], busy jsonb, room int, partner_room int, lease interval, max_attempts int)
returns setof dedup_outbox language plpgsql set enable_seqscan = off as $$
declare
  ids bigint[] := array(select id from dedup_outbox_lease(partners, '{}', busy, '{}', room, partner_room, lease, max_attempts));
begin
  return query select * from dedup_outbox where id = any(ids);
end $$;

-- Pauses the partner of a message whose destination failed. seen is the partner's failures when the
-- attempt began, so concurrent attempts count once. Only the failure that opens a pause uses up an
-- attempt: a message that fails while others succeed becomes dead, and an outage kills none.
-- Locked rows are not waited for.
create function dedup_outbox_pause(id bigint, token int, seen int, code text, wait interval) returns void
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  partner text := (select o.partner from dedup_outbox o where o.id = id and o.attempts = token and o.leased for update skip locked);
begin
  update dedup_outbox_agreement a set failures = seen + 1, pause_code = code, paused_until = now() + wait
  where a.partner = (select g.partner from dedup_outbox_agreement g where g.partner = partner and g.failures = seen for update skip locked);
  if partner is not null and (seen > 0 or not found) then
    update dedup_outbox o set attempts_before_retry = o.attempts_before_retry + 1 where o.id = id;
  end if;
end $$;

-- Stores the results of attempts whose lease was not taken over. A receipt that arrived during
-- the attempt keeps its status. Locked rows are not waited for; their IDs are returned.
create or replace function dedup_outbox_record(ids bigint[], tokens int[], statuses text[], codes text[], waits interval[])
returns bigint[] language plpgsql
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  updated int;
  answered text[];
begin
  update dedup_outbox o set
    leased = false,
    history = dedup_outbox_log(o.history, r.token, r.code),
    status = case when o.finished_at is null then r.status else o.status end,
    code = case when o.finished_at is null then r.code else o.code end,
    receipt_level = case when o.finished_at is null then 1 else o.receipt_level end,
    due_at = case when o.finished_at is null then
      now() + case r.status when 'pending' then r.wait when 'sent' then l.receipt_timeout end end,
    finished_at = coalesce(o.finished_at,
      case when r.status in ('acked', 'rejected') or r.status = 'sent' and l.receipt_timeout is null then now() end)
  from unnest(ids, tokens, statuses, codes, waits) r(id, token, status, code, wait),
  lateral (
    select m.id, (select nullif(receipt_timeout, '0') from dedup_outbox_agreement where partner = m.partner) as receipt_timeout
    from dedup_outbox m where m.id = r.id and m.attempts = r.token and m.leased for update skip locked) l
  where o.id = any(array[l.id]);
  get diagnostics updated = row_count;

  if exists (select from dedup_outbox_agreement where failures > 0) then -- any final answer shows that a destination works
    answered := array(select distinct (select partner from dedup_outbox where id = r.id) from unnest(ids, statuses) r(id, status) where r.status <> 'pending');
    update dedup_outbox_agreement set failures = 0, paused_until = null
    where partner = any(array(select partner from dedup_outbox_agreement where failures > 0 and partner = any(answered) for update skip locked));
  end if;
  if updated = cardinality(ids) then
    return '{}';
  end if;
  return array(select r.id from unnest(ids, tokens) r(id, token)
    where (select o.leased and o.attempts = r.token from dedup_outbox o where o.id = r.id));
end $$;

-- +goose StatementEnd
