-- +goose Up
-- +goose StatementBegin

-- These functions work on bytes, so any ASCII-compatible encoding is preserved. Offsets start at 0.

-- Locates element n of the segment that starts at offset start and must have this tag.
create function dedup_outbox_element(p bytea, start int, tag text, n int, separator int, terminator int, escape int)
returns int[] language plpgsql immutable as $$
declare
  matched int := 0;
  element int := 0;
  escaped int := -1;
  first int;
  b int;
begin
  for i in start .. least(length(p), start + 1024) loop
    b := case when i < length(p) then get_byte(p, i) else terminator end;
    continue when element > 0 and b <> separator and b <> terminator and b <> escape and i <> escaped;
    if i = escaped then
      escaped := i + (b in (10, 13))::int; -- a line may wrap after the release character
    elsif element = 0 and (matched < 3 or b <> separator) then
      continue when b in (9, 10, 13, 32);
      matched := matched + 1;
      exit when matched > 3 or b <> ascii(substr(tag, matched, 1));
    elsif b = escape then
      escaped := i + 1;
    elsif element = n then
      return array[first, i];
    else
      exit when b = terminator;
      element := element + 1;
      first := i + 1;
    end if;
  end loop;
  raise 'segment % is missing or has fewer than % elements', tag, n using errcode = 'DO004';
end $$;

-- Writes the key into the header element at head and into the second element of the last segment.
create function dedup_outbox_stamp_interchange(p bytea, key bytea, head int[], trailer text, separator int, terminator int, escape int)
returns bytea language plpgsql immutable as $$
declare
  body bytea := rtrim(p, '\x00090a0d1a20');
  start int := length(body) - 1;
  tag bytea := trailer::bytea || set_byte('\x00', 0, separator);
  tail int[];
  earlier int;
begin
  if trailer = 'UNZ' and terminator not in (10, 13) and get_byte(body, start) <> terminator then
    raise 'the payload does not end with a terminated UNZ segment' using errcode = 'DO004';
  end if;
  while start > greatest(head[2], length(body) - 256)
    and (get_byte(body, start - 1) <> terminator or get_byte(body, start - 2) = escape) loop
    start := start - 1;
  end loop;
  tail := dedup_outbox_element(body, start, trailer, 2, separator, terminator, escape);
  earlier := position(tag in body);
  if earlier between 1 and start and exists (
    select from unnest('{"","\\x0a","\\x0d","\\x0d0a"}'::bytea[]) line_end
    where position(set_byte('\x00', 0, terminator) || line_end || tag in substr(body, 1, start)) > 0
  ) then
    raise 'the payload has several interchanges; put each one separately' using errcode = 'DO004';
  end if;
  return substr(p, 1, head[1]) || key || substr(p, head[2] + 1, tail[1] - head[2]) || key || substr(p, tail[2] + 1);
end $$;

create function dedup_outbox_stamp_edifact(p bytea, key bytea) returns bytea language plpgsql immutable as $$
declare
  start int := length(p) - length(ltrim(p, '\xefbbbf090a0d20')); -- after a byte order mark and whitespace
  separator int := ascii('+');
  terminator int := ascii('''');
  escape int := ascii('?');
begin
  if substr(p, start + 1, 3) = 'UNA' and length(p) > start + 9 then
    separator := get_byte(p, start + 4);
    escape := coalesce(nullif(get_byte(p, start + 6), 32), -1);
    terminator := get_byte(p, start + 8);
    for i in 4 .. 9 loop
      if i <> 6 and position(substr(p, start + i, 1) in key) > 0 then -- 6 is the decimal mark
        raise 'the key contains a separator that UNA declares' using errcode = 'DO004';
      end if;
    end loop;
    start := start + 9;
  elsif substr(p, start + 4, 1) = '\x1d' then -- syntax level B
    separator := 29;
    terminator := 28;
    escape := -1;
  end if;
  return dedup_outbox_stamp_interchange(p, key, dedup_outbox_element(p, start, 'UNB', 5, separator, terminator, escape),
    'UNZ', separator, terminator, escape);
end $$;

create function dedup_outbox_stamp_x12(p bytea, key bytea) returns bytea language plpgsql immutable as $$
declare
  start int := length(p) - length(ltrim(p, '\xefbbbf090a0d20'));
  separator int;
  head int[];
begin
  if length(p) > start + 3 then
    separator := get_byte(p, start + 3);
    head := dedup_outbox_element(p, start, 'ISA', 13, separator, -1, -1);
    -- ISA14 to ISA16 have one character each, and the terminator follows.
    if length(p) > head[2] + 6 and get_byte(p, head[2] + 2) = separator and get_byte(p, head[2] + 4) = separator then
      return dedup_outbox_stamp_interchange(p, key, head, 'IEA', separator, get_byte(p, head[2] + 6), -1);
    end if;
  end if;
  raise 'segment ISA is missing or incomplete' using errcode = 'DO004';
end $$;

-- Scans tags instead of parsing XML, because the envelope may be one part of a MIME package.
create function dedup_outbox_stamp_as4(p bytea, key bytea) returns bytea language plpgsql immutable as $$
declare
  token text;
  consumed int := 0;
  in_message boolean := false;
  first int;
begin
  for token in
    select m[1] from regexp_matches(encode(substr(p, 1, 65536), 'escape'),
      '<!--(?:[^-]|-[^-])*-->|<!\[CDATA\[(?:[^]]|\](?!\]>))*\]\]>|<[^<>]*>|[^<]+|<', 'g') m
  loop
    if first is not null and token ~ '^</([\w.-]+:)?MessageId\s*>' then
      return substr(p, 1, first) || key || substr(p, consumed + 1);
    end if;
    consumed := consumed + length(decode(token, 'escape'));
    if token ~ '^</?([\w.-]+:)?UserMessage[\s>]' then
      exit when in_message;
      in_message := true;
    elsif in_message and token ~ '^<([\w.-]+:)?MessageId[\s/>]' then
      if token like '%/>' then
        return substr(p, 1, consumed - 2) || '>'::bytea || key
          || ('</' || substring(token from '[\w.:-]+') || '>')::bytea || substr(p, consumed + 1);
      end if;
      first := consumed;
    end if;
  end loop;
  raise 'the first 64 KiB have no eb:UserMessage with an eb:MessageId' using errcode = 'DO004';
end $$;

-- +goose StatementEnd
