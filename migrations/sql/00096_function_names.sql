-- +goose Up
-- functions: ce84b68f807c1072

-- plan: locks dedup_meta ACCESS EXCLUSIVE
alter table dedup_meta
    add column schema_version bigint not null default 0,
    add column functions      text[] not null default '{}',
    add column app_functions  text[] not null default '{}',
    add column format1_until  timestamptz;

-- Release 0.1.0 has cached every row in format 1, and such an entry lasts as long as its row.
-- plan: scans dedup_meta, dedup_scope
update dedup_meta set format1_until = (select now() + max(max_window) * interval '1 s' from dedup_scope);

-- Programs up to 0.11.0 read these two columns, and now refuse to start.
-- plan: scans dedup_meta
update dedup_meta set runs_from = 96, functions_version = 96;

-- The installation drops each listed function that it has no file for, and so all with a number.
-- plan: scans dedup_meta
update dedup_meta set functions = array(
    select distinct p.proname::text from pg_proc p
    where p.pronamespace = 'public'::regnamespace and p.proname ~ '^dedup_[a-z_]+_[0-9]+$'
      and p.proname !~ '^dedup_(outbox|inbox)_' and pg_has_role(current_user, p.proowner, 'usage'));

-- Only such functions have used these.
-- plan: nothing
drop type dedup_hit_1, dedup_hit_2, dedup_left_1, dedup_line_1, dedup_output_1, dedup_repeat_1 cascade;

-- plan: nothing
alter type dedup_advance_1 rename to dedup_advance;
-- plan: nothing
alter type dedup_difference_1 rename to dedup_difference;
-- plan: nothing
alter type dedup_facts_1 rename to dedup_facts;
-- plan: nothing
alter type dedup_gone_1 rename to dedup_gone;
-- plan: nothing
alter type dedup_left_2 rename to dedup_left;
-- plan: nothing
alter type dedup_line_2 rename to dedup_line;
-- plan: nothing
alter type dedup_match_1 rename to dedup_match;
-- plan: nothing
alter type dedup_output_2 rename to dedup_output;
-- plan: nothing
alter type dedup_output_event_1 rename to dedup_output_event;
-- plan: nothing
alter type dedup_output_key_1 rename to dedup_output_key;
-- plan: nothing
alter type dedup_pending_1 rename to dedup_pending;
-- plan: nothing
alter type dedup_purgeable_1 rename to dedup_purgeable;
-- plan: nothing
alter type dedup_retry_1 rename to dedup_retry;
-- plan: nothing
alter type dedup_row_1 rename to dedup_row;
-- plan: nothing
alter type dedup_total_1 rename to dedup_total;
-- plan: nothing
alter type dedup_verdict_1 rename to dedup_verdict;
