-- +goose Up
-- functions: 84bc35de8a4a5448

-- The secret that a server without a tokens file asks of its callers. It also encrypts sessions.
-- plan: nothing
create table dedup_secret (
    one    boolean not null default true,
    secret text    not null default replace(gen_random_uuid()::text || gen_random_uuid()::text, '-', ''),
    constraint dedup_secret_pkey primary key (one),
    constraint dedup_secret_one check (one)
);
-- plan: nothing
insert into dedup_secret default values;

-- The console's sessions that were signed out of, until they would have expired.
-- plan: nothing
create table dedup_signed_out (
    session    text collate "C" not null,
    expires_at timestamptz      not null,
    constraint dedup_signed_out_pkey primary key (session)
);
