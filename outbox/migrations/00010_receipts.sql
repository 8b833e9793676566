-- +goose Up
-- +goose StatementBegin

-- Applies a receipt to a message. level is as in receipt_level: an MDN says only that the bytes
-- arrived, so a 997 may still reject them. x12_group is set for a 997 or 999.
create function dedup_outbox_apply_receipt(id bigint, level int, reject_code text, x12_group text) returns text
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  verdict text := case when reject_code <> '' then 'rejected' else 'acked' end;
  m record;
begin
  select o.status, o.attempts, o.receipt_level, o.groups, coalesce(o.groups_accepted, '{}') as accepted into m
  from dedup_outbox o where o.id = id for update;
  if not found then
    return 'unknown';
  elsif m.attempts = 0 then -- the receipt is for another message, and applying it would lose this one
    return 'unsent';
  elsif x12_group = any(m.accepted) then
    return case when verdict = 'acked' then 'duplicate' else 'conflict' end;
  elsif m.status = 'rejected' and verdict = 'acked' then
    return case when level < m.receipt_level or x12_group <> '' and cardinality(m.groups) > 1 then 'superseded' else 'conflict' end;
  elsif m.status = 'rejected' or m.status = 'acked' and level <= m.receipt_level then
    return case when m.status = verdict then 'duplicate' else 'conflict' end;
  end if;
  if x12_group <> '' and verdict = 'acked' then
    update dedup_outbox o set groups_accepted = m.accepted || x12_group where o.id = id;
    if not m.accepted || x12_group @> m.groups then
      return 'partial';
    end if;
  end if;
  update dedup_outbox o set status = verdict, code = coalesce(reject_code, ''), receipt_level = level, due_at = null, finished_at = now()
  where o.id = id;
  return 'applied';
end $$;

-- Records a receipt, which is negative if it has a reject code. key may be the Message-ID.
create or replace function dedup_outbox_ack(partner text, key text, reject_code text default '') returns text
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
begin
  if reject_code !~ '^[A-Za-z0-9_.:/-]{0,64}$' then
    raise 'a reject code has up to 64 characters of A-Z a-z 0-9 _ . : / -' using errcode = 'DO006';
  end if;
  key := btrim(key, '<>" ');
  return dedup_outbox_apply_receipt((
    select o.id from dedup_outbox o
    where o.key = split_part(key, '+', 1) and o.partner = partner and not o.key_reused
      and (o.key = key or o.headers ->> 'Message-ID' = '<' || key || '>')), 3, reject_code, '');
end $$;

-- Makes the functions that others call use their own schema, whatever the caller's search_path.
-- Run it again after renaming the schema.
create function dedup_outbox_pin_schema() returns void language plpgsql as $$
declare
  home regnamespace := (select relnamespace from pg_class where oid = 'dedup_outbox'::regclass);
  path text := format('%s, pg_temp', home);
  f regprocedure;
begin
  for f in
    select oid from pg_proc
    where pronamespace = home and not coalesce(proconfig, '{}') @> array['search_path=' || path]
      and proname ~ '^dedup_outbox_(put|ack|apply_receipt|lease|claim|pause|record)$'
  loop
    execute format('alter function %s set search_path = %s', f, path);
  end loop;
end $$;

select dedup_outbox_pin_schema();

-- +goose StatementEnd
