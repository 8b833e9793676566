-- +goose Up
-- +goose StatementBegin

-- X12 is read as bytes, because BIN segments may hold megabytes of binary data. Offsets start at 0.

-- Returns the offset of the first needle at or after start, or null. It copies little more than it reads.
create function dedup_outbox_find(p bytea, start int, variadic needles bytea[]) returns int language plpgsql immutable as $$
declare
  size int := 1024;
  part bytea;
  needle bytea;
  hit int;
begin
  loop
    part := substr(p, start + 1, size);
    foreach needle in array needles loop
      hit := least(hit, nullif(position(needle in part), 0));
    end loop;
    exit when hit is not null or length(part) < size;
    size := size * 4;
  end loop;
  return start + hit - 1;
end $$;

-- Returns the offset that lies n bytes after start, not counting line breaks.
create function dedup_outbox_advance(p bytea, start int, n int) returns int language plpgsql immutable as $$
declare
  t text;
begin
  while n > 0 loop
    t := encode(substr(p, start + 1, n), 'escape');
    start := start + n;
    n := octet_length(t) - octet_length(dedup_outbox_unwrap(t));
  end loop;
  return start;
end $$;

-- Returns the offset and the length of element n of a segment, or null.
create function dedup_outbox_span(segment bytea, separator bytea, n int) returns int[] language plpgsql immutable as $$
declare
  start int := 0;
begin
  for i in 1 .. n loop
    start := start + nullif(position(separator in substr(segment, start + 1)), 0);
  end loop;
  return case when start is not null then array[start, position(separator in substr(segment, start + 1) || separator) - 1] end;
end $$;

-- Checks the ISA at the start of d and returns the segment terminator.
create function dedup_outbox_read_isa(d bytea) returns bytea language plpgsql immutable as $$
declare
  isa text := regexp_replace(dedup_outbox_text(substr(d, 1, 104), substr(d, 4, 1), '*'), '\\...', '.', 'g');
  terminator bytea := substr(d, 106, 1);
begin
  if length(d) < 106 or length(replace(isa, '*', '')) <> 88
    or isa not like 'ISA*__*__________*__*__________*__*_______________*__*_______________*______*____*_*_____*_________*_*_*' then
    raise 'segment ISA is incomplete, or its elements are not padded to their fixed widths' using errcode = 'DO004';
  elsif substr(d, 4, 1) in (substr(d, 105, 1), terminator) or substr(d, 105, 1) = terminator
    or terminator <> ' ' and not dedup_outbox_can_separate(terminator) then
    raise 'ISA declares a letter or digit as terminator, or the same separator twice' using errcode = 'DO004';
  elsif btrim(substr(isa, 36, 15)) = '' then
    raise 'ISA06 has no sender' using errcode = 'DO004';
  elsif btrim(substr(isa, 55, 15)) = '' then
    raise 'ISA08 has no receiver' using errcode = 'DO004';
  elsif terminator >= '\xc2' then -- may begin a UTF-8 character
    return decode(substring(encode(substr(d, 106, 4), 'hex') from
      '^(?:(?:c[2-9a-f]|d.|e0[ab].|ed[89].|e[1-9a-cef][89ab].|(?:f0[9ab].|f[1-3][89ab].|f48.)[89ab].)[89ab].|..)'), 'hex');
  end if;
  return terminator;
end $$;

-- Returns the GS and GE segments and the IEA of an interchange, with their offsets. It visits only
-- the segments that contain one of the tags that matter.
create function dedup_outbox_x12_segments(d bytea) returns table (start int, segment bytea) language plpgsql immutable as $$
declare
  s bytea := substr(d, 4, 1);
  terminator bytea := dedup_outbox_read_isa(d);
  next int := 105 + length(terminator); -- the start of a segment
  stop int;
  gap bytea;
  isa int;
  data text[];
begin
  loop
    start := dedup_outbox_find(d, next, 'ISA', 'IEA' || s, 'GS' || s, 'GE' || s, 'BIN' || s, 'BDS' || s);
    exit when start is null;
    stop := dedup_outbox_find(d, start, terminator);
    segment := case when stop is null then rtrim(substr(d, start + 1), '\x00090a0d1a20') else substr(d, start + 1, stop - start) end;
    gap := terminator || substr(d, next + 1, start - next);
    -- Only blanks may stand between a terminator and a tag.
    gap := substr(gap, length(rtrim(gap, '\x090a0d20')) - length(terminator) + 1);
    isa := nullif(position('ISA' || s in segment), 0);
    if position(terminator in gap) > 0 and substr(segment, 1, 1) = 'B' then
      data := regexp_match(dedup_outbox_text(substr(segment, 1, 256), s, '*'), '^((?:BIN|BDS\*[^*]*)\*([0-9]+)\*)');
      if data is not null then
        stop := dedup_outbox_find(d, least(start + dedup_outbox_bytes(data[1]) + data[2]::numeric, length(d))::int, terminator);
      end if;
    elsif position(terminator in gap) > 0 and substr(segment, 1, 3) = 'ISA'
      -- An ISA after a cut in mid-segment, which equal keys would hide from the filter.
      or substr(segment, isa + 6, 1) = s and substr(segment, isa + 17, 1) = s and substr(segment, isa + 20, 1) = s then
      raise 'the payload has several interchanges; put each one separately' using errcode = 'DO004';
    elsif position(terminator in gap) > 0 then
      return next;
      if substr(segment, 1, 1) = 'I' then
        if encode(substr(d, stop + 1), 'hex') !~ ('^(00|09|0a|0d|1a|20|' || encode(terminator, 'hex') || ')*$') then
          raise 'the payload has several interchanges, or text after IEA; put each interchange separately' using errcode = 'DO004';
        end if;
        return;
      end if;
    end if;
    exit when stop is null;
    next := stop + length(terminator);
  end loop;
  raise 'the payload does not end with an IEA segment' using errcode = 'DO004';
end $$;

-- Returns the next GS06. It equals ISA13 until an interchange has several groups.
create function dedup_outbox_next_group(partner text, isa13 bigint) returns bytea language plpgsql as $$
#variable_conflict use_column
declare
  n bigint;
begin
  insert into dedup_outbox_counter as c (partner, series, value) values (dedup_outbox_next_group.partner, 'GS06', isa13)
  on conflict (partner, series) do update set value = greatest(c.value % 999999999 + 1, isa13)
  returning c.value into n;
  return n::text::bytea;
end $$;

-- Writes the key into ISA13.
create function dedup_outbox_stamp_isa(p bytea, start int, key bytea) returns bytea language plpgsql immutable as $$
declare
  separator bytea := substr(p, start + 4, 1);
  isa13 int := dedup_outbox_advance(p, start, 90);
begin
  if substr(p, start + 1, 3) <> 'ISA' or separator in ('\x0a', '\x0d') or not dedup_outbox_can_separate(separator) then
    raise 'the payload does not start with ISA and a separator' using errcode = 'DO004';
  end if;
  return substr(p, 1, isa13) || key || substr(p, isa13 + greatest(1, position(separator in substr(p, isa13 + 1, 1024))));
end $$;

-- Writes the key into ISA13 and IEA02, and fills empty GS06 and GE02. Without a partner, it numbers no group.
create function dedup_outbox_stamp_x12(p bytea, key bytea, partner text, out stamped bytea, out groups text[]) language plpgsql as $$
declare
  start int := dedup_outbox_start(p);
  separator bytea := substr(p, start + 4, 1);
  d bytea; -- p from ISA on, without line breaks if it is wrapped
  wrapped boolean;
  s record;
  tag bytea;
  span int[];
  old bytea;
  number bytea;
  numbered boolean;
  done int := 0;   -- how much of d is in parts
  copied int := 0; -- how much of p
  parts bytea[];
begin
  p := dedup_outbox_stamp_isa(p, start, key);
  d := substr(p, start + 1);
  wrapped := dedup_outbox_advance(d, 0, 105) > 105;
  if wrapped then
    d := decode(dedup_outbox_unwrap(encode(d, 'escape')), 'escape');
  end if;
  for s in select * from dedup_outbox_x12_segments(d) loop
    tag := substr(s.segment, 1, 2);
    span := dedup_outbox_span(s.segment, separator, case tag when 'GS' then 6 else 2 end);
    old := btrim(substr(s.segment, span[1] + 1, span[2]), ' ');
    if tag = 'IE' then
      if span is null then
        raise 'segment IEA has fewer than 2 elements' using errcode = 'DO004';
      end if;
      number := key;
    elsif tag = 'GS' then
      numbered := old = '' and partner is not null;
      number := case when numbered then dedup_outbox_next_group(partner, encode(key, 'escape')::bigint) else nullif(old, '') end;
      if length(number) <= 20 then
        groups := groups || (encode(btrim(substr(s.segment, 4, least(2, (dedup_outbox_span(s.segment, separator, 1))[2])), ' '), 'escape')
          || '/' || ltrim(encode(number, 'escape'), '0'));
      end if;
      continue when numbered is not true;
    elsif number is null or not numbered and old is distinct from '' then
      continue;
    elsif span is null then -- writers omit an empty last element
      span := array[length(s.segment), 0];
      number := separator || number;
    end if;

    span[1] := s.start + span[1];
    start := case when wrapped then dedup_outbox_advance(p, start, span[1] - done) else start + span[1] - done end;
    parts := array_append(parts, substr(p, copied + 1, start - copied) || number); -- appends in place
    start := case when wrapped then dedup_outbox_advance(p, start, span[2]) else start + span[2] end;
    copied := start;
    done := span[1] + span[2];
    number := case when tag = 'GS' then number end;
  end loop;
  stamped := case when cardinality(parts) = 1 then parts[1] else (select string_agg(part, '') from unnest(parts) part) end
    || substr(p, copied + 1);
end $$;

-- A 997 may still arrive for the messages that are stored already.
do $$
declare
  m record;
begin
  for m in select id, key, payload from dedup_outbox where envelope = 'x12' and finished_at is null loop
    begin
      update dedup_outbox set groups = (dedup_outbox_stamp_x12(m.payload || '', m.key::bytea, null)).groups where id = m.id;
    exception when sqlstate 'DO004' then
      null; -- the message is sent as it is
    end;
  end loop;
end $$;

-- +goose StatementEnd
