-- +goose Up
-- +goose StatementBegin

-- The relay's functions pin their plans: a queue's size changes faster than its statistics.

-- Leases up to room due messages; those out of attempts are returned as dead instead.
-- busy maps partners to their sends in progress. Null partners means all.
create function dedup_outbox_claim(partners text[], busy jsonb, room int, partner_room int, lease interval, max_attempts int)
returns setof dedup_outbox language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  ids bigint[];
begin
  ids := array(
    select due.id
    from (select partner from dedup_outbox_agreement where partners is null or partner = any(partners) order by random()) a,
    lateral (
      select id from (
        select id from dedup_outbox
        where due_at <= now() and id = (
          select id from dedup_outbox where partner = a.partner and finished_at is null and seq is not null order by seq limit 1)
        for update skip locked) head
      union all
      select id from (
        select id from dedup_outbox
        where partner = a.partner and finished_at is null and seq is null and due_at <= now()
        order by due_at limit greatest(0, partner_room - coalesce((busy ->> a.partner)::int, 0))
        for update skip locked) unordered
    ) due
    limit room);

  return query
  update dedup_outbox o set (status, leased, attempts, due_at, code, history) = (
    select case when alive then 'pending' else 'dead' end, alive, o.attempts + alive::int,
      case when alive then now() + lease end, coalesce(expired, o.code),
      case when expired is null then o.history
           else o.history || jsonb_build_object('attempt', o.attempts, 'at', now(), 'code', expired) end
    from (select o.attempts - o.attempts_before_retry < max_attempts as alive,
      case when o.leased then 'lease.expired' when o.status = 'sent' then 'receipt.timeout' end as expired) s)
  where o.id = any(ids)
  returning o.*;
end $$;

-- Stores the results of attempts whose lease was not taken over. A receipt that arrived during
-- the attempt keeps its status. Locked rows are not waited for; their IDs are returned.
create function dedup_outbox_record(ids bigint[], tokens int[], statuses text[], codes text[], waits interval[])
returns bigint[] language plpgsql
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  updated int;
begin
  update dedup_outbox o set
    leased = false,
    history = o.history || jsonb_build_object('attempt', r.token, 'at', now(), 'code', r.code),
    status = case when o.finished_at is null then r.status else o.status end,
    code = case when o.finished_at is null then r.code else o.code end,
    due_at = case when o.finished_at is null then
      now() + case r.status when 'pending' then r.wait when 'sent' then l.receipt_timeout end end,
    finished_at = coalesce(o.finished_at, case when r.status = 'sent' and l.receipt_timeout is null then now() end)
  from unnest(ids, tokens, statuses, codes, waits) r(id, token, status, code, wait),
  lateral (
    select m.id, (select nullif(receipt_timeout, '0') from dedup_outbox_agreement where partner = m.partner) as receipt_timeout
    from dedup_outbox m where m.id = r.id and m.attempts = r.token and m.leased for update skip locked) l
  where o.id = any(array[l.id]);
  get diagnostics updated = row_count;
  if updated = cardinality(ids) then
    return '{}';
  end if;
  return array(select r.id from unnest(ids, tokens) r(id, token)
    where (select o.leased and o.attempts = r.token from dedup_outbox o where o.id = r.id));
end $$;

-- Records a receipt, which is negative if it has a reject code.
create function dedup_outbox_ack(partner text, key text, reject_code text default '') returns text
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  verdict text := case when reject_code <> '' then 'rejected' else 'acked' end;
  m record;
begin
  if reject_code !~ '^[A-Za-z0-9_.:/-]{0,64}$' then
    raise 'a reject code has up to 64 characters of A-Z a-z 0-9 _ . : / -' using errcode = 'DO006';
  end if;
  select o.id, o.status, o.attempts into m from dedup_outbox o
  where o.key = btrim(key, '<>" ') and o.partner = partner and not o.key_reused for update;
  if not found then
    return 'unknown';
  elsif m.attempts = 0 then -- the receipt is for another message, and applying it would lose this one
    return 'unsent';
  elsif m.status in ('acked', 'rejected') then
    return case when m.status = verdict then 'duplicate' else 'conflict' end;
  end if;
  update dedup_outbox o set status = verdict, code = coalesce(reject_code, ''), due_at = null, finished_at = now() where o.id = m.id;
  return 'applied';
end $$;

-- +goose StatementEnd
