-- +goose Up
-- A consumer in another language may have created the table already.
create table if not exists dedup_inbox (
  consumer text not null,
  id text not null,
  handled_at timestamptz not null default now(),
  primary key (consumer, id)
);

create index if not exists dedup_inbox_by_age on dedup_inbox (consumer, handled_at);
