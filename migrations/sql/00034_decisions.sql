-- +goose Up

-- plan: nothing
create table dedup_decision (
    id          uuid        not null,
    kind        varchar(40) collate "C" not null,
    doc         jsonb,
    written_to  text        collate "C" not null default '',
    erase_table text        collate "C",
    erase_page  bigint      not null default 0,
    constraint dedup_decision_pkey primary key (id)
);
comment on table dedup_decision is 'activations, reopens and erasures, which have receipts in the operator topic';
comment on column dedup_decision.doc is 'the receipt; null if it is to be deleted';
comment on column dedup_decision.written_to is 'operator topic ID/group of the receipt; empty if it is not written yet';
comment on column dedup_decision.erase_table is 'with erase_page, where a repeated erasure goes on; null if none is due';
create index dedup_decision_kind on dedup_decision (kind);
create index dedup_decision_written on dedup_decision (written_to);
create index dedup_decision_erasing on dedup_decision (id) where erase_table is not null;

-- Older programs advance next_offset past the receipts of decisions without applying them.
-- plan: locks dedup_journal ACCESS EXCLUSIVE
alter table dedup_journal add column decision_offset bigint not null default 0;

-- plan: nothing
-- +goose StatementBegin
-- Returns the receipt of an audit event (state.Decision in internal/actions/state), or
-- null if the event changes no verdict. The ID depends on the event alone, so an event
-- that is restored from its receipt gets the same one. An erasure keeps only the
-- tenant's name, the time and the actor.
create or replace function dedup_decision_of_1(p dedup_action) returns jsonb
language sql stable
set search_path = pg_catalog, public, pg_temp
as $$
    select jsonb_build_object(
               'id', substr(encode(sha256(convert_to(concat_ws('/', p.kind, p.scope, p.key, p.place, extract(epoch from p.at)), 'UTF8')), 'hex'), 1, 32)::uuid,
               'kind', p.kind, 'at', to_char(p.at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'), 'actor', p.actor)
        || case
           when p.kind = 'reopen' and p.detail->>'outcome' = 'done' then
               jsonb_build_object('reason', p.reason, 'scope', p.scope, 'key', p.key,
                                  'firstSeenAt', p.detail->'firstSeenAt', 'expiresAt', p.detail->'expiresAt')
           when p.kind = 'config.activate' then
               (select jsonb_build_object('reason', p.reason, 'place', p.place, 'rules', m.rules)
                from dedup_meta m where m.fingerprint = p.place)
           when p.kind = 'tenant.erase' and p.detail->>'state' = 'done' then
               jsonb_build_object('place', p.place)
           end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Trigger function: gives each audit event of a decision that changes verdicts a row in
-- dedup_decision, in the same transaction. It thus covers the commands of older releases
-- too. Runs with the owner's privileges.
create or replace function dedup_decided() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    insert into dedup_decision (id, kind, doc)
    select (d->>'id')::uuid, new.kind, d from dedup_decision_of_1(new) d where d is not null
    on conflict do nothing;
    if new.kind = 'tenant.erase' and new.detail->>'state' = 'done' then
        -- These receipts name the tenant's keys, and its erasure makes them needless.
        update dedup_decision d set doc = null, written_to = ''
        where d.kind = 'reopen' and split_part(d.doc->>'scope', ':', 1) = new.place and (d.doc->>'at')::timestamptz <= new.at;
    end if;
    return null;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_decided() from public;

-- plan: locks dedup_action SHARE ROW EXCLUSIVE
create trigger dedup_decided after insert on dedup_action
for each row when (new.kind in ('config.activate', 'reopen', 'tenant.erase')) execute function dedup_decided();

-- Decisions from before this migration get receipts too, unless they have no effect any more.
-- plan: scans dedup_action
insert into dedup_decision (id, kind, doc)
select (d->>'id')::uuid, a.kind, d from dedup_action a, dedup_decision_of_1(a) d
where a.kind in ('config.activate', 'reopen', 'tenant.erase') and d is not null
  and (a.kind <> 'reopen' or (a.detail->>'expiresAt')::timestamptz > now() and not exists (
      select from dedup_action e where e.kind = 'tenant.erase' and e.place = split_part(a.scope, ':', 1) and e.at > a.at))
on conflict do nothing;
