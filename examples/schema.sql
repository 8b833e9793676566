-- The examples' own tables. They have no unique key, so a doubled message would show.
create table if not exists sent_invoice (number text not null);
create table if not exists received_invoice (consumer text not null, payload bytea);

insert into dedup_outbox_agreement (partner, envelope) values ('globex', 'edifact') on conflict do nothing;
