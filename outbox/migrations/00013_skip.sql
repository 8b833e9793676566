-- +goose Up
-- +goose StatementBegin

-- A counter that a restore has lost has no row to advance. So a new row starts skip_count higher,
-- unless it is for a day after skip_day.
alter table dedup_outbox_agreement add skip_count bigint not null default 0, add skip_day date;

-- Returns the next key. The counter stays locked until the caller's transaction ends.
create or replace function dedup_outbox_next_key(a dedup_outbox_agreement, type text) returns text language plpgsql as $$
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
      case when shared then key || ':' || a.counter_digits else key end, today,
      a.counter_start + case when today > a.skip_day then 0 else a.skip_count % (power(10::numeric, a.counter_digits)::bigint - a.counter_start) end)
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

-- Advances every counter of a partner, or of all if it is empty, by n. Returns the partners whose keys have a counter.
create function dedup_outbox_skip(partner text, n bigint) returns setof text language plpgsql as $$
#variable_conflict use_variable
declare
  today date := now() at time zone 'UTC';
  a dedup_outbox_agreement;
  size bigint; -- how many values the counter has
  advanced text[] := '{}'; -- the shared counters
  these text[];
begin
  if n < 1 then
    raise 'the count must be at least 1' using errcode = 'DO006';
  end if;
  -- The shared counters go to the partner with the highest start, which may have made them jump.
  for a in
    select * from dedup_outbox_agreement g
    where partner in ('', g.partner) and (g.key_format like '%{counter}%' or g.key_format = '' and g.envelope in ('edifact', 'x12'))
    order by g.counter_start desc, g.partner for update
  loop
    size := power(10::numeric, a.counter_digits)::bigint - a.counter_start;
    if n >= size then
      raise 'the counter of partner % has only % values; skip fewer, partner by partner', a.partner, size using errcode = 'DO006';
    end if;
    update dedup_outbox_agreement g set skip_day = today,
      skip_count = (n + case when g.skip_day < today and g.key_format ~ '\{(date|yymmdd)\}' then 0 else g.skip_count end) % size
    where g.partner = a.partner;
    with moved as (
      update dedup_outbox_counter c set value = case when c.series = 'GS06' then (c.value - 1 + n) % 999999999 + 1
        else a.counter_start + (greatest(c.value - a.counter_start, -1) + n) % size end
      where c.partner = a.partner or c.partner = '' and a.envelope in ('as2', 'as4', 'http') and c.series <> all(advanced)
        and c.series like regexp_replace(a.key_format, '\{(type|date|yymmdd)\}', '%', 'g') || ':' || a.counter_digits
      returning c.partner, c.series)
    select array_agg(m.series) into these from moved m where m.partner = '';
    advanced := advanced || these;
    return next a.partner;
  end loop;
end $$;

-- +goose StatementEnd
