-- +goose Up
-- +goose StatementBegin

-- Columns instead of new tables, so that the grants of applications and relays still suffice.
alter table dedup_outbox_agreement
  add as2_from text not null default '',
  add as2_to text not null default '',
  add url text not null default '',
  add dir text not null default '',
  add suffix text not null default '',
  add topic text not null default '',
  add scope text not null default '',
  add failures int not null default 0, -- of the destination, in a row
  add pause_code text not null default '',
  add paused_until timestamptz,        -- ends early if a send in progress succeeds
  add retry_after timestamptz,         -- what the destination asked for; does not end early
  add constraint as2_from_and_as2_to_are_set_together check ((as2_from = '') = (as2_to = '')),
  add constraint as2_names_are_1_to_128_ascii_characters check (
    as2_from || as2_to ~ '^[ -~]*$' and greatest(length(as2_from), length(as2_to)) <= 128
    and (as2_from = '' or btrim(as2_from, ' "\') <> '' and btrim(as2_to, ' "\') <> '')),
  add constraint as2_names_do_not_go_with_as4_or_http check (as2_from = '' or envelope not in ('as4', 'http')),
  add constraint only_the_as2_envelope_has_a_domain_with_as2_names check (as2_from = '' or envelope = 'as2' or key_format !~ '@'),
  add constraint destination_is_one_of_url_dir_and_topic check ((url <> '')::int + (dir <> '')::int + (topic <> '')::int <= 1),
  add constraint url_is_http_or_https_without_credentials check (url ~ '^(https?://[^/?#@[:space:][:cntrl:]]+([/?][^[:space:][:cntrl:]]*)?)?$'),
  add constraint dir_is_absolute check (dir ~ '^(/[^[:cntrl:]]*)?$'),
  add constraint suffix_is_plain_and_needs_a_dir check (suffix = '' or dir <> '' and suffix ~ '^[A-Za-z0-9._-]{1,32}$'),
  add constraint topic_is_a_kafka_topic_name check (topic ~ '^[A-Za-z0-9._-]{0,249}$'),
  add constraint scope_needs_a_topic check (scope = '' or topic <> '' and scope !~ '[[:cntrl:]]');

create index dedup_outbox_agreement_failing on dedup_outbox_agreement (partner) where failures > 0;

alter table dedup_outbox
  add groups text[],          -- the X12 functional groups as GS01/GS06, such as PO/4712
  add groups_accepted text[], -- those that a 997 or 999 has accepted
  -- What finished the message: 1 an MDN, 2 a receipt for the interchange, 3 one for its content.
  add receipt_level smallint not null default 3;

create index dedup_outbox_by_group on dedup_outbox using gin (groups) where groups is not null;

-- Refuses an agreement whose shortest key is too long, or cannot be an ISA13.
create function dedup_outbox_check_agreement() returns trigger language plpgsql as $$
declare
  room int := least(new.max_length, case new.envelope when 'edifact' then 14 when 'x12' then 9 end);
  format text := coalesce(nullif(new.key_format, ''), case when new.envelope in ('edifact', 'x12') then '{counter}' else '{uuid}' end);
  key text := replace(replace(replace(replace(replace(format, '{type}', '0'), '{date}', '00000000'), '{yymmdd}', '000000'),
    '{counter}', repeat('0', new.counter_digits)), '{uuid}', gen_random_uuid()::text);
  types int := regexp_count(format, '\{type\}');
begin
  if length(key) > room then
    raise 'keys of the format % have at least % characters, but partner % (envelope %) takes %',
      format, length(key), new.partner, new.envelope, room using errcode = 'DO006';
  elsif new.envelope = 'x12' and (room < 9 or key !~ '^[0-9]+$' or coalesce((9 - length(key)) % nullif(types, 0), 9 - length(key)) <> 0) then
    raise 'ISA13 takes exactly 9 digits, which the key format % with % counter digits and a maximum length of % cannot give',
      format, new.counter_digits, new.max_length using errcode = 'DO006';
  end if;
  return null;
end $$;

-- A constraint would also refuse to pause a partner whose stored agreement breaks it.
create trigger keys_fit after insert or update of envelope, key_format, counter_digits, max_length on dedup_outbox_agreement
for each row execute function dedup_outbox_check_agreement();

-- +goose StatementEnd
