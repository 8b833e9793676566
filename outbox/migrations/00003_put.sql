-- +goose Up
-- +goose StatementBegin

-- Returns the next key. The counter stays locked until the caller's transaction ends.
create function dedup_outbox_next_key(a dedup_outbox_agreement, type text) returns text language plpgsql as $$
declare
  edi boolean := a.envelope in ('edifact', 'x12');
  shared boolean := a.envelope in ('as2', 'as4', 'http');
  key text := coalesce(nullif(a.key_format, ''), case when edi then '{counter}' else '{uuid}' end);
  room int := least(a.max_length, case a.envelope when 'edifact' then 14 when 'x12' then 9 end);
  today date;
  n bigint;
begin
  if key like '%{type}%' then
    if coalesce(type, '') !~ '^[A-Za-z0-9._-]+$' or length(type) > 100 then
      raise 'the key format needs a type of 1 to 100 letters, digits, dots, hyphens or underscores' using errcode = 'DO006';
    end if;
    key := replace(key, '{type}', type);
  end if;
  if key like '%{date}%' or key like '%{yymmdd}%' then
    today := now() at time zone 'UTC';
    key := replace(replace(key, '{date}', to_char(today, 'YYYYMMDD')), '{yymmdd}', to_char(today, 'YYMMDD'));
  end if;
  if key like '%{counter}%' then
    -- Receivers identify a transport ID by its sender alone, so partners share those counters.
    -- Each width has its own, or a narrow counter would wrap a wide one.
    insert into dedup_outbox_counter as c (partner, series, day, value)
    values (case when shared then '' else a.partner end,
      case when shared then key || ':' || a.counter_digits else key end, today, a.counter_start)
    on conflict (partner, series) do update
      set value = case when length((c.value + 1)::text) > a.counter_digits then a.counter_start
                       else greatest(c.value + 1, a.counter_start) end
    returning c.value into n;
    key := replace(key, '{counter}', lpad(n::text, a.counter_digits, '0'));
  end if;
  if key like '%{uuid}%' then
    key := replace(key, '{uuid}', gen_random_uuid()::text);
  end if;
  if length(key) > room then
    raise 'the key has % characters, but partner % (envelope %) takes %', length(key), a.partner, a.envelope, room using errcode = 'DO003';
  elsif a.envelope = 'x12' and key !~ '^[0-9]{9}$' then
    raise 'ISA13 takes exactly 9 digits; change the key format of partner %', a.partner using errcode = 'DO003';
  end if;
  return key;
end $$;

-- Rejects headers that a transport would refuse or that would compete with the key.
create function dedup_outbox_check_headers(headers jsonb, envelope text) returns void language plpgsql immutable as $$
begin
  if jsonb_typeof(headers) <> 'object' or octet_length(headers::text) > 16384 then
    raise 'headers must be a JSON object of at most 16 KiB' using errcode = 'DO006';
  elsif exists (select from jsonb_each(headers) h
      where h.key !~ '^[A-Za-z0-9._-]+$' or jsonb_typeof(h.value) <> 'string' or h.value #>> '{}' ~ '[\x01-\x1f\x7f]') then
    raise 'headers need plain names and string values without control characters' using errcode = 'DO006';
  elsif exists (select from jsonb_object_keys(headers) name
      where lower(name) in ('dedup-key', 'idempotency-key') or envelope = 'as2' and lower(name) = 'message-id') then
    raise 'the outbox sets dedup-key, Idempotency-Key and the AS2 Message-ID itself' using errcode = 'DO006';
  end if;
end $$;

-- Stores a message under a new key, or returns the row that its intention already has.
create function dedup_outbox_put(partner text, intention text, payload bytea, type text default '', headers jsonb default '{}',
  out id bigint, out key text, out created boolean)
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  a dedup_outbox_agreement;
  hash bytea;
  stored_hash bytea;
  new_key text;
begin
  if coalesce(octet_length(intention), 0) not between 1 and 512 then
    raise 'the intention must have 1 to 512 bytes' using errcode = 'DO006';
  elsif payload is null or length(payload) > 32 << 20 then
    raise 'the payload is null or exceeds 32 MiB' using errcode = 'DO006';
  end if;
  select * into a from dedup_outbox_agreement g where g.partner = partner;
  if not found then
    raise 'partner % is not in dedup_outbox_agreement', to_json(left(partner, 100)) using errcode = 'DO001';
  end if;
  headers := coalesce(nullif(headers, 'null'), '{}');
  if headers <> '{}' then
    perform dedup_outbox_check_headers(headers, a.envelope);
  end if;
  if a.ordered then -- makes seq follow the commit order
    perform pg_advisory_xact_lock(hashtextextended('outbox ' || partner, 0));
  end if;
  hash := sha256(payload);

  -- A second pass means that the insert met a concurrent put of the intention, or an older row with the key.
  loop
    select o.id, o.key, o.input_sha256 into id, key, stored_hash
    from dedup_outbox o where o.intention = intention and o.partner = partner;
    created := not found;
    if stored_hash <> hash then
      raise 'message % has the same intention and another payload', id using errcode = 'DO002';
    end if;
    exit when not created;

    if new_key is null then
      new_key := dedup_outbox_next_key(a, type);
      case a.envelope
        when 'edifact' then payload := dedup_outbox_stamp_edifact(payload, new_key::bytea);
        when 'x12' then payload := dedup_outbox_stamp_x12(payload, new_key::bytea);
        when 'as4' then payload := dedup_outbox_stamp_as4(payload, new_key::bytea);
        when 'as2' then headers := headers || jsonb_build_object('Message-ID', '<' || new_key || '>');
        when 'http' then headers := headers || jsonb_build_object('Idempotency-Key', '"' || new_key || '"');
        else null;
      end case;
    else
      update dedup_outbox o set key_reused = true
      where o.key = new_key and not o.key_reused
        and (o.partner = partner or a.envelope in ('as2', 'as4', 'http') and o.envelope in ('as2', 'as4', 'http'))
        and o.finished_at < now() - coalesce((select g.key_window from dedup_outbox_agreement g where g.partner = o.partner), a.key_window);
      if not found then
        raise 'the next key of partner % is still in its uniqueness window', partner using errcode = 'DO005';
      end if;
    end if;

    insert into dedup_outbox as o (partner, intention, key, envelope, input_sha256, seq, payload, headers)
    values (partner, intention, new_key, a.envelope, hash,
      case when a.ordered then nextval('dedup_outbox_seq') end, payload, headers)
    on conflict do nothing
    returning o.id, o.key into id, key;
    exit when found;
  end loop;
end $$;

-- +goose StatementEnd
