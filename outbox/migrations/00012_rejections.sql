-- +goose Up
-- +goose StatementBegin

alter table dedup_outbox
  add dismissed_attempts int not null default 0,  -- attempts when an operator dismissed the rejection
  add was_rejected boolean not null default false; -- by the partner, before a retry

create index dedup_outbox_rejected on dedup_outbox (id) where status = 'rejected';

-- Reports whether a reject code says "duplicate" and can refer to a copy of this very message.
-- Otherwise the partner has another message with the key, or has refused this one before.
create function dedup_outbox_is_own_duplicate(id bigint, reject_code text) returns boolean
language plpgsql stable set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  -- After these failures the partner does not have the message. After any other it may.
  refusals constant text := '^(http\.([34]..|503|tls_.*|bad_url|no_credentials)|file\.(no_directory|permission_denied|read_only|disk_full|exists)'
    '|kafka\.no_(scope|brokers)|send\.no_destination|payload\.unreadable|mdn\.unexpected-processing-error)$';
begin
  return exists (
    select from dedup_outbox o
    where o.id = id and reject_code ~* '^(ta1\.025|contrl\.([346]\.)?26|mdn\.duplicate.*)$' and o.status <> 'rejected' and not o.was_rejected
      and (o.leased::int + (
          select count(*) from (
            select from jsonb_to_recordset(o.history) e(attempt int, code text) group by e.attempt having not bool_or(e.code ~ refusals)) copies) > 1
        -- No other message has a Message-ID with this UUID.
        or reject_code ~* '^mdn' and o.headers ->> 'Message-ID' ~ '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'
          and not o.history @> '[{"code": "mdn.unexpected-processing-error"}]'));
end $$;

-- Sorts out the negative receipts that are no rejection, and passes the others to
-- dedup_outbox_apply_receipt. own_duplicate says that the receipt counted as positive.
create function dedup_outbox_take_receipt(id bigint, level int, reject_code text, x12_group text, out result text, out own_duplicate boolean)
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  m record;
begin
  own_duplicate := false;
  if reject_code <> '' then
    select o.status, o.leased, o.attempts into m from dedup_outbox o where o.id = id for update;
    own_duplicate := dedup_outbox_is_own_duplicate(id, reject_code);
  end if;
  if own_duplicate then -- confirms only the transfer, so the first copy's receipt may still reject it
    result := dedup_outbox_apply_receipt(id, 1, '', '');
  elsif lower(reject_code) is distinct from 'mdn.unexpected-processing-error' then
    result := dedup_outbox_apply_receipt(id, level, reject_code, x12_group);
  elsif m.status is null then
    result := 'unknown';
  elsif m.attempts = 0 then
    result := 'unsent';
  elsif m.status not in ('pending', 'sent') then
    result := 'superseded';
  else
    result := 'retrying';
    -- Ending the lease keeps a send in progress from finishing the message. The wait doubles up to a day.
    update dedup_outbox o set status = 'pending', leased = false, finished_at = null, code = lower(reject_code),
      history = dedup_outbox_log(o.history, o.attempts, lower(reject_code)),
      due_at = now() + least(interval '30 seconds' * 2 ^ least(o.attempts - o.attempts_before_retry, 12), '1 day')
    where o.id = id and (o.leased or o.status = 'sent');
  end if;
end $$;

-- Records a receipt, which is negative if it has a reject code. key may be the Message-ID.
create or replace function dedup_outbox_ack(partner text, key text, reject_code text default '') returns text
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  taken record;
begin
  if reject_code !~ '^[A-Za-z0-9_.:/-]{0,64}$' then
    raise 'a reject code has up to 64 characters of A-Z a-z 0-9 _ . : / -' using errcode = 'DO006';
  end if;
  key := btrim(key, '<>" ');
  taken := dedup_outbox_take_receipt((
    select o.id from dedup_outbox o
    where o.key = split_part(key, '+', 1) and o.partner = partner and not o.key_reused
      and (o.key = key or o.headers ->> 'Message-ID' = '<' || key || '>')), 3, reject_code, '');
  return case when taken.own_duplicate and taken.result <> 'unsent' then 'resent' else taken.result end;
end $$;

create function dedup_outbox_refuse_as4() returns trigger language plpgsql as $$
begin
  raise 'partner % posts as4 without a receipt timeout, but HTTP 200 does not mean that an AS4 message was accepted; set a timeout, and report the receipts with ack',
    new.partner using errcode = 'DO006';
end $$;

-- A constraint would also refuse to pause a partner whose stored agreement breaks it.
create trigger as4_has_receipts after insert or update of envelope, url, receipt_timeout on dedup_outbox_agreement
for each row when (new.envelope = 'as4' and new.url <> '' and new.receipt_timeout = '0') execute function dedup_outbox_refuse_as4();

select dedup_outbox_pin_schema();

-- +goose StatementEnd
