-- +goose Up
-- +goose StatementBegin

-- Quotes a name as RFC 4130 section 6.2 requires.
create function dedup_outbox_as2_name(name text) returns text language sql immutable
return case when name ~ '[ "\\]' then '"' || regexp_replace(name, '["\\]', '\\\&', 'g') || '"' else name end;

-- Adds the agreement's AS2 headers that the message lacks. A control number is unique only per
-- partner and window, so the Message-ID that goes with it also has a UUID.
create function dedup_outbox_as2_headers(a dedup_outbox_agreement, key text, headers jsonb) returns jsonb language plpgsql as $$
begin
  if a.as2_from <> '' then
    select headers || coalesce(jsonb_object_agg(name, value), '{}') into headers
    from (values ('AS2-From', dedup_outbox_as2_name(a.as2_from)), ('AS2-To', dedup_outbox_as2_name(a.as2_to)),
      ('Message-ID', format('<%s+%s@%s>', key, gen_random_uuid(), regexp_replace(a.as2_from, '[^A-Za-z0-9]', '-', 'g')))) h(name, value)
    where not exists (select from jsonb_object_keys(headers) given where lower(given) = lower(name));
  end if;
  if (select bool_and(btrim(h.value, ' "\') <> '') from jsonb_each_text(headers) h where lower(h.key) = 'as2-from') is not true then
    raise 'an AS2 message needs the header AS2-From, or AS2 names in its agreement' using errcode = 'DO004';
  end if;
  return headers;
end $$;

-- Stores a message under a new key, or returns the row that its intention already has.
create or replace function dedup_outbox_put(partner text, intention text, payload bytea, type text default '', headers jsonb default '{}',
  out id bigint, out key text, out created boolean)
language plpgsql set enable_seqscan = off as $$
#variable_conflict use_variable
declare
  a dedup_outbox_agreement;
  hash bytea;
  stored_hash bytea;
  new_key text;
  groups text[];
  x12 record;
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
  payload := payload || ''; -- decompresses a value from a table once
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
        when 'x12' then
          x12 := dedup_outbox_stamp_x12(payload, new_key::bytea, partner);
          payload := x12.stamped;
          groups := x12.groups;
        when 'as4' then
          payload := dedup_outbox_stamp_as4(payload, new_key::bytea);
          perform dedup_outbox_check_as4(payload);
        when 'as2' then headers := headers || jsonb_build_object('Message-ID', '<' || new_key || '>');
        when 'http' then headers := headers || jsonb_build_object('Idempotency-Key', '"' || new_key || '"');
        else null;
      end case;
      if a.envelope = 'as2' or a.as2_from <> '' then
        headers := dedup_outbox_as2_headers(a, new_key, headers);
      end if;
    else
      update dedup_outbox o set key_reused = true
      where o.key = new_key and not o.key_reused
        and (o.partner = partner or a.envelope in ('as2', 'as4', 'http') and o.envelope in ('as2', 'as4', 'http'))
        and o.finished_at < now() - coalesce((select g.key_window from dedup_outbox_agreement g where g.partner = o.partner), a.key_window);
      if not found then
        raise 'the next key of partner % is still in its uniqueness window', partner using errcode = 'DO005';
      end if;
    end if;

    insert into dedup_outbox as o (partner, intention, key, envelope, input_sha256, seq, payload, headers, groups)
    values (partner, intention, new_key, a.envelope, hash,
      case when a.ordered then nextval('dedup_outbox_seq') end, payload, headers, groups)
    on conflict do nothing
    returning o.id, o.key into id, key;
    exit when found;
  end loop;
end $$;

drop function dedup_outbox_stamp_x12(bytea, bytea), dedup_outbox_stamp_interchange, dedup_outbox_element;

-- +goose StatementEnd
