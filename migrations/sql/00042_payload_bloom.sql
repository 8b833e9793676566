-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Gives an empty month the index that serves searches by payload hash until `dedup months
-- ensure` builds a B-tree. A registration does not write to it: ranges of pages are
-- summarized once they are full. ledger/cold/monthsindex.go has the same definition.
create or replace function dedup_payload_bloom(p_month text) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    execute format('create index %I on public.%I using brin '
                   '(substr(payload_sha256, 1, 7) bytea_bloom_ops (n_distinct_per_range = 2400, false_positive_rate = 0.0001)) '
                   'with (pages_per_range = 64)', p_month || '_payload_bloom', p_month);
    -- The build summarized the first range. Each insert there would log the whole 6 KB summary.
    perform brin_desummarize_range(format('public.%I', p_month || '_payload_bloom')::regclass, 0);
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Creates the partitions of dedup_ledger and dedup_sighting for the UTC month that
-- contains p_at, unless they exist. Runs with the owner's privileges.
--
-- It uses CREATE and ATTACH because PARTITION OF takes ACCESS EXCLUSIVE on the
-- parent and would block all registrations. It queries pg_class because to_regclass
-- reads a cache that can still say "missing" after the wait for the lock.
create or replace function dedup_month_1(p_at timestamptz) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_from  timestamp := date_trunc('month', p_at at time zone 'UTC');
    v_table text;
    v_month text;
begin
    -- A concurrent call waits here and then finds the partitions.
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    foreach v_table in array array['dedup_ledger', 'dedup_sighting'] loop
        v_month := v_table || to_char(v_from, '_YYYY_MM');
        continue when exists (select from pg_class where relname = v_month and relnamespace = 'public'::regnamespace);
        execute format('create table public.%I (like public.%I including defaults including constraints including storage)',
            v_month, v_table);
        -- Free space lets a duplicate update its row in place, without two new index entries.
        if v_table = 'dedup_ledger' then
            execute format('alter table public.%I set (fillfactor = 90)', v_month);
            perform dedup_payload_bloom(v_month);
        end if;
        -- A published table needs a replica identity to be updated, and partitions inherit none.
        execute format('alter table public.%I replica identity full', v_month);
        execute format('alter table public.%I attach partition public.%I for values from (%L) to (%L)',
            v_table, v_month,
            to_char(v_from, 'YYYY-MM-DD') || ' 00:00:00+00',
            to_char(v_from + interval '1 month', 'YYYY-MM-DD') || ' 00:00:00+00');
    end loop;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_payload_bloom(text) from public;

-- The payload B-tree writes a random page for each new key. Reopen and replay get two indexes
-- that grow in order instead: one over aliases only, and one over blocks of 256 raw offsets.
--
-- ON ONLY builds nothing. After the migrations, `dedup migrate up` builds each month's part
-- while registrations go on. A ledger with rows keeps the B-tree until `dedup months ensure`
-- replaces it, so processes of an older release lose nothing during the rollout.
-- plan: locks dedup_ledger SHARE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    create index dedup_ledger_alias on only dedup_ledger (first_seen_at) where alias_of is not null;
    create index dedup_ledger_origin on only dedup_ledger ((uuid_hash_extended(origin_topic, origin_partition) / 2 + origin_offset / 256))
        where origin_topic is not null;
end
$$;
-- +goose StatementEnd
