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
-- +goose StatementBegin
-- Returns the places, in its month, of a row and of the other rows of its record: the primary
-- key and the aliases. The caller holds the scope lock.
--
-- The condition on substr lets the payload B-tree of an upgraded ledger serve while
-- dedup_ledger_alias is being built.
create or replace function dedup_record_rows_1(p_row dedup_ledger) returns tid[]
language plpgsql volatile
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_key constant text := coalesce(p_row.alias_of, p_row.key);
begin
    return array(
        select d.ctid from dedup_ledger d
        where d.h = dedup_digest_1(p_row.scope, v_key) and d.key = v_key and d.alias_of is null
          and d.first_seen_at = p_row.first_seen_at and d.scope = p_row.scope and d.payload_sha256 = p_row.payload_sha256
        union all
        select d.ctid from dedup_ledger d
        where d.alias_of = v_key and substr(d.payload_sha256, 1, 7) = substr(p_row.payload_sha256, 1, 7)
          and d.first_seen_at = p_row.first_seen_at and d.scope = p_row.scope and d.payload_sha256 = p_row.payload_sha256);
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Ends a key's window at an operator's request, so the next copy is NEW. It closes the
-- rows of the primary key and of all aliases, and writes the audit event.
--
--   p_dry              only look
--   p_actor, p_reason  who and why. The same key and reason again is a retry.
--   p_scope, p_key     ledger scope, and the primary key or an alias
--
--   state   'reopened' (now or earlier), 'open' (dry run), 'none' (no live row),
--           'uncommitted' (the row's record may be redelivered) or 'stale' (a retry,
--           but a later copy owns the key)
--   action  ID of the audit event
--   closed  the rows as JSON, primary key first
create or replace function dedup_reopen_1(
    p_dry boolean, p_actor text, p_reason text, p_scope text, p_key text,
    out state text, out action bigint, out closed jsonb
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
set bytea_output = hex
as $$
declare
    v_h    bigint := dedup_digest_1(p_scope, p_key);
    v_now  timestamptz;
    v_row  dedup_ledger;
    v_key  text;
    v_rows tid[];
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_reopen_1 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;
    perform from dedup_scope s where s.scope = p_scope for no key update; -- the scope lock
    v_now := clock_timestamp();
    select d.* into v_row from dedup_ledger d
    where d.h = v_h and d.key = p_key and d.scope = p_scope and d.expires_at > v_now
      and (d.closed_at is null or d.closed_by = 'reopened')
    order by d.closed_at is null desc, d.first_seen_at desc limit 1;
    if not found then
        state := 'none';
        return;
    end if;
    v_key := coalesce(v_row.alias_of, v_row.key);
    v_rows := dedup_record_rows_1(v_row);
    select array_agg(d.ctid), jsonb_agg(to_jsonb(d) order by d.alias_of nulls first, d.key) into v_rows, closed
    from dedup_ledger d
    where d.ctid = any(v_rows) and d.first_seen_at = v_row.first_seen_at
      and d.closed_at is not distinct from v_row.closed_at;
    select max(a.id) into action from dedup_action a
    where a.scope = p_scope and a.key = v_key and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
      and (a.reason = p_reason or p_dry and v_row.closed_at is not null);

    if action is not null then
        state := case when v_row.closed_at is null then 'stale' else 'reopened' end;
    elsif v_row.closed_at is null and exists (
            select from dedup_position p
            where p.topic_id = v_row.origin_topic and p.partition = v_row.origin_partition and p.retired_at is null
              and (p.w_epoch, p.w_offset) <= (v_row.origin_epoch, v_row.origin_offset)) then
        state := 'uncommitted';
    elsif p_dry then
        state := 'open';
    else
        update dedup_ledger d set closed_at = v_now, closed_by = 'reopened'
        where d.ctid = any(v_rows) and d.first_seen_at = v_row.first_seen_at and d.closed_at is null;
        -- Also if another reason closed the rows: without its own event, a retry would end the next window.
        insert into dedup_action (actor, kind, scope, key, reason, detail)
        values (p_actor, 'reopen', p_scope, v_key, p_reason,
                jsonb_build_object('outcome', 'done', 'firstSeenAt', v_row.first_seen_at, 'expiresAt', v_row.expires_at))
        returning id into action;
        state := 'reopened';
    end if;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Repeats the decisions that the operator topic has and PostgreSQL has lost, with their
-- audit events. An erasure is only scheduled; dedup_erase_1 carries it out.
--
--   p_batch  topicId, from, to  the offsets that were read
--            writtenTo          for dedup_decision.written_to
--            decisions          state.Decision, oldest first. One with `foreign` was made
--                               in another ledger: it only guides recovery
--
-- Returns how many were repeated, or null if the stored offset is not `from`.
create or replace function dedup_decisions_1(p_batch jsonb) returns integer
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_topic    uuid := p_batch->>'topicId';
    v_doc      jsonb;
    v_at       timestamptz;
    v_ours     boolean;
    v_row      dedup_ledger;
    v_rows     tid[];
    v_repeated integer := 0;
begin
    insert into dedup_journal (topic_id, next_offset) values (v_topic, 0) on conflict do nothing;
    update dedup_journal j set decision_offset = (p_batch->>'to')::bigint
    where j.topic_id = v_topic and j.decision_offset = (p_batch->>'from')::bigint;
    if not found then
        return null;
    end if;
    perform from dedup_scope s
    where s.scope in (select x->>'scope' from jsonb_array_elements(p_batch->'decisions') x
                      where not exists (select from dedup_decision d where d.id = (x->>'id')::uuid))
    order by s.scope for no key update;

    for v_doc in select jsonb_array_elements(p_batch->'decisions') loop
        v_at := v_doc->>'at';
        v_ours := not v_doc ? 'foreign';
        insert into dedup_decision (id, kind, doc, written_to, erase_table)
        values ((v_doc->>'id')::uuid, v_doc->>'kind', v_doc, p_batch->>'writtenTo', case when v_doc->>'kind' = 'tenant.erase' and v_ours then '' end)
        on conflict do nothing;
        continue when not found;
        v_repeated := v_repeated + 1;

        if v_doc->>'kind' = 'config.activate' then
            update dedup_meta set fingerprint = v_doc->>'place', rules = v_doc->'rules', rules_at = v_at
            where not exists (select from dedup_decision d where d.kind = 'config.activate' and (d.doc->>'at')::timestamptz > v_at);
        elsif v_doc->>'kind' = 'reopen' then
            -- A row that is yet to be recovered is closed by dedup_learn_5.
            select d.* into v_row from dedup_ledger d
            where d.h = dedup_digest_1(v_doc->>'scope', v_doc->>'key') and d.scope = v_doc->>'scope' and d.key = v_doc->>'key'
              and d.first_seen_at = (v_doc->>'firstSeenAt')::timestamptz;
            if found then
                v_rows := dedup_record_rows_1(v_row);
                update dedup_ledger d set closed_at = v_at, closed_by = 'reopened'
                where d.ctid = any(v_rows) and d.first_seen_at = v_row.first_seen_at and d.closed_at is null;
            end if;
        end if;
        insert into dedup_action (at, actor, kind, scope, key, place, reason, detail)
        values (v_at, v_doc->>'actor', v_doc->>'kind', v_doc->>'scope', v_doc->>'key', v_doc->>'place',
                coalesce(v_doc->>'reason', 'repeated from its receipt'),
                jsonb_strip_nulls(jsonb_build_object('outcome', 'done', 'fromReceipt', true, 'firstSeenAt', v_doc->'firstSeenAt',
                    'expiresAt', v_doc->'expiresAt', 'state', case when v_doc->>'kind' = 'tenant.erase' then 'done' end)));
    end loop;
    return v_repeated;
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
