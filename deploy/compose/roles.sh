#!/bin/sh
# Creates the roles and database on PostgreSQL's first start. The official image runs
# or sources this as the superuser. psql quotes the passwords.
set -eu

psql -v ON_ERROR_STOP=1 --no-psqlrc --username "${POSTGRES_USER:-postgres}" --dbname postgres \
	-v owner="$DEDUP_OWNER_PASSWORD" -v app="$DEDUP_APP_PASSWORD" -v read="$DEDUP_READ_PASSWORD" <<'SQL'
create role dedup_owner login password :'owner';
create role dedup_app login password :'app';
create role dedup_read login password :'read';
create database dedup owner dedup_owner;
SQL
