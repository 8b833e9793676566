-- +goose Up
-- +goose StatementBegin

-- These functions accept what the filter's strict extractors accept. Offsets count bytes from 0.

-- Returns the offset after a byte order mark and blanks.
create function dedup_outbox_start(p bytea) returns int language sql immutable
return length(p) - length(ltrim(substr(p, case when substr(p, 1, 3) = '\xefbbbf' then 4 else 1 end), '\x00090a0d20'));

-- Returns p as ASCII text in which the separators that it uses are the usual ones. NUL becomes
-- Ctrl-Z. Backslashes and bytes over 127 become \ooo.
create function dedup_outbox_text(p bytea, used bytea, usual text) returns text language plpgsql immutable as $$
declare
  t text := replace(encode(p, 'escape'), '\\', '\134');
  spelt text[];
  plain text := '';
  mapped text := '';
begin
  if used <> usual::bytea then
    for i in 1 .. length(used) loop
      spelt[i] := replace(encode(substr(used, i, 1), 'escape'), '\\', '\134');
      if length(spelt[i]) = 1 then
        plain := plain || spelt[i];
        mapped := mapped || substr(usual, i, 1);
      end if;
    end loop;
    t := translate(t, plain || usual, mapped || repeat('.', length(usual)));
    for i in 1 .. length(used) loop
      continue when length(spelt[i]) = 1;
      t := replace(t, spelt[i], substr(usual, i, 1));
    end loop;
  end if;
  return replace(t, '\000', E'\x1a');
end $$;

-- Returns how many bytes a part of that text stands for.
create function dedup_outbox_bytes(t text) returns int language sql immutable
return octet_length(t) - 3 * (octet_length(t) - octet_length(replace(t, '\', '')));

create function dedup_outbox_unwrap(t text) returns text language sql immutable
return replace(replace(t, E'\r', ''), E'\n', '');

create function dedup_outbox_can_separate(b bytea) returns boolean language sql immutable
return encode(b, 'escape') !~ '^[A-Za-z0-9 ]?$';

-- Returns the component and element separators, the terminator and the release character, if any.
create function dedup_outbox_read_una(una bytea, key bytea) returns bytea language plpgsql immutable as $$
declare
  used bytea := substr(una, 1, 2) || substr(una, 6, 1) || btrim(substr(una, 4, 1), ' ');
begin
  for i in 1 .. greatest(3, length(used)) loop
    if length(una) < 6 or not dedup_outbox_can_separate(substr(used, i, 1)) or position(substr(used, i, 1) in used) < i then
      raise 'UNA is incomplete, or declares a letter, digit, space or the same separator twice' using errcode = 'DO004';
    end if;
  end loop;
  for i in 1 .. 6 loop
    if i <> 3 and position(substr(una, i, 1) in key) > 0 then -- 3 is the decimal mark
      raise 'the key contains a separator that UNA declares' using errcode = 'DO004';
    end if;
  end loop;
  return used;
end $$;

-- Returns what is wrong with the elements of a UNB, or null.
create function dedup_outbox_unb_problem(unb text[]) returns text language sql immutable
return case
  when cardinality(unb) < 6 or dedup_outbox_unwrap(unb[1]) <> 'UNB' then 'segment UNB is missing or has fewer than 5 elements'
  when translate(unb[2], E'?\r\n', '') !~ '^ *[A-Z]{3}[A-Z0-9] *(?::|$)' then 'UNB has no syntax identifier such as UNOC'
  when unb[3] !~ '^[? \r\n]*[^:? \r\n]' then 'UNB has no sender'
  when unb[4] !~ '^[? \r\n]*[^:? \r\n]' then 'UNB has no recipient'
end;

create or replace function dedup_outbox_stamp_edifact(p bytea, key bytea) returns bytea language plpgsql immutable as $$
declare
  start int := dedup_outbox_start(p);
  used bytea := ':+''?';
  t text;
  unb text[];
  problem text;
  body text; -- without the first character and the last segment
  unz text[];
  last int; -- where the last segment starts in t
  head int;
  tail int;
begin
  if substr(p, start + 1, 3) = 'UNA' then
    used := dedup_outbox_read_una(substr(p, start + 4, 6), key);
    start := length(p) - length(ltrim(substr(p, start + 10), '\x00090a0d20'));
  elsif substr(p, start + 1, 3) <> 'UNB' then
    raise 'the payload starts with neither UNA nor UNB' using errcode = 'DO004';
  elsif substr(ltrim(substr(p, start + 4, 8), '\x0a0d'), 1, 1) = '\x1d' then -- syntax level B
    used := '\x1f1d1c';
  end if;
  t := dedup_outbox_text(substr(p, start + 1), used, ':+''?');
  if strpos(t, '?') > 0 then -- hides released separators; a line may wrap after the release character
    t := regexp_replace(t, '\?([\r\n]*)[:+''?]', '.\1.', 'g');
  end if;
  unb := string_to_array(split_part(t, '''', 1), '+');
  problem := dedup_outbox_unb_problem(unb);
  if problem is not null then
    raise '%', problem using errcode = 'DO004';
  end if;

  body := rtrim(t, E' \t\r\n\x1a''');
  last := octet_length(body) - octet_length(split_part(body, '''', -1));
  body := dedup_outbox_unwrap(substr(t, 2, greatest(0, last - 1)));
  -- The searches spare most payloads the pattern. Its second half finds a UNB after a cut in
  -- mid-segment, which equal keys would hide from the filter.
  if strpos(body, 'UNA') + strpos(body, 'UNB') + strpos(body, 'UNZ') + strpos(body, 'UIB') > 0
    and body ~ '''[ \t]*(?:UN[ABZ]|UIB)|.UNB\+UNO[A-Z]:' then
    raise 'the payload has several interchanges, or text after UNZ; put each interchange separately' using errcode = 'DO004';
  end if;
  t := substr(t, last + 1);
  unz := string_to_array(split_part(t, '''', 1), '+');
  if cardinality(unz) < 3 or ltrim(dedup_outbox_unwrap(unz[1]), E' \t') <> 'UNZ' or strpos(t, '''') = 0 and get_byte(used, 2) not in (10, 13) then
    raise 'the payload does not end with a terminated UNZ segment of 2 elements' using errcode = 'DO004';
  end if;
  head := start + dedup_outbox_bytes(array_to_string(unb[1:5], '+')) + 1;
  tail := length(p) - dedup_outbox_bytes(t) + dedup_outbox_bytes(unz[1] || unz[2]) + 2;
  start := head + dedup_outbox_bytes(unb[6]);
  return substr(p, 1, head) || key || substr(p, start + 1, tail - start) || key || substr(p, tail + dedup_outbox_bytes(unz[3]) + 1);
end $$;

-- Checks the parts of an AS4 message that the filter makes its key of. It does not validate XML.
create function dedup_outbox_check_as4(p bytea) returns void language plpgsql immutable as $$
declare
  t text := regexp_replace(encode(substr(p, 1, 65536), 'escape'), '<!--(?:[^-]|-[^-])*-->', '', 'g');
  boundary text := substring(t from '^\s*(--[^\r\n]*[^\s])');
begin
  if regexp_count(t, '<([\w.-]+:)?UserMessage[\s>]') > 1 then
    raise 'the payload has several eb:UserMessage elements' using errcode = 'DO004';
  elsif t !~ '<([\w.-]+:)?From(\s[^>]*)?>\s*<([\w.-]+:)?PartyId(\s[^>]*[^/>]|\s)?>\s*([^<\s]|<!\[CDATA\[\s*[^]\s])' then
    raise 'eb:From has no eb:PartyId' using errcode = 'DO004';
  elsif position(('</' || substring(t from '<((?:[\w.-]+:)?Envelope)[\s>]'))::bytea in p) = 0
    or position(decode(boundary || '--', 'escape') in p) = 0 then
    raise 'the SOAP envelope or the MIME package is cut off' using errcode = 'DO004';
  end if;
end $$;

-- +goose StatementEnd
