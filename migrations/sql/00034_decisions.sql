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
            -- A row that is yet to be recovered is closed by dedup_learn_3.
            select d.* into v_row from dedup_ledger d
            where d.h = dedup_digest_1(v_doc->>'scope', v_doc->>'key') and d.scope = v_doc->>'scope' and d.key = v_doc->>'key'
              and d.first_seen_at = (v_doc->>'firstSeenAt')::timestamptz;
            if found then
                update dedup_ledger d set closed_at = v_at, closed_by = 'reopened'
                where substr(d.payload_sha256, 1, 7) = substr(v_row.payload_sha256, 1, 7) and d.first_seen_at = v_row.first_seen_at
                  and d.scope = v_row.scope and coalesce(d.alias_of, d.key) = v_row.key and d.closed_at is null;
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
-- +goose StatementBegin
-- Does one step of an erasure that dedup_decisions_1 has scheduled: it deletes what the
-- tenant had before that erasure from up to 512 pages of one table. Runs with the
-- owner's privileges, because the filter's role may not delete ledger rows.
--
-- Returns the table, or null if no erasure is scheduled.
create or replace function dedup_erase_1() returns text
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_step  constant integer := 512;
    v_due   dedup_decision;
    v_low   text collate "C";
    v_high  text collate "C";
    v_at    timestamptz;
    v_table text;
    v_pages bigint;
    v_page  bigint;
begin
    select * into v_due from dedup_decision d where d.erase_table is not null order by d.id limit 1 for no key update;
    if not found then
        return null;
    end if;
    v_low := (v_due.doc->>'place') || ':';
    v_high := (v_due.doc->>'place') || ';';
    v_at := v_due.doc->>'at';
    perform from dedup_scope s where s.scope >= v_low and s.scope < v_high order by s.scope for no key update;

    -- The pattern also finds detached partitions and months restored from the archive.
    select c.relname, pg_relation_size(c.oid) / current_setting('block_size')::integer into v_table, v_pages from pg_class c
    where c.relnamespace = 'public'::regnamespace and c.relkind = 'r' and c.relname >= v_due.erase_table::name
      and c.relname ~ '^dedup_((ledger|sighting)_\d{4}_\d\d|restored_\d{4}_\d\d(_sighting|_action)?)$'
    order by c.relname limit 1;
    if not found then
        delete from dedup_hour h where h.scope >= v_low and h.scope < v_high and h.hour <= v_at;
        delete from dedup_day d where d.scope >= v_low and d.scope < v_high; -- refilled from dedup_hour
        update dedup_decision d set erase_table = null, erase_page = 0 where d.id = v_due.id;
        return 'dedup_hour';
    end if;

    v_page := case when v_table = v_due.erase_table then v_due.erase_page else 0 end;
    execute format('delete from %I where ctid >= %L and ctid < %L and scope >= $1 and scope < $2 and %I <= $3',
                   v_table, format('(%s,0)', v_page), format('(%s,0)', v_page + v_step),
                   case when v_table ~ 'sighting' then 'seen_at' when v_table ~ 'action' then 'at' else 'first_seen_at' end)
    using v_low, v_high, v_at;
    -- With a space appended, the name sorts between this table and the next.
    update dedup_decision d
    set erase_table = case when v_page + v_step < v_pages then v_table else v_table || ' ' end, erase_page = v_page + v_step
    where d.id = v_due.id;
    return v_table;
end
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Recovers one batch of a partition's committed outputs into the ledger, after
-- PostgreSQL lost commits or another tool changed the group offset. NEW outputs
-- become rows; the others become events and counts. Repeating a batch changes nothing.
--
--   p_topic, p_partition, p_claim  the partition and the session's fencing token
--   p_seq                    sequence number to catch up with
--   p_known_*                expected sequence number and decided offset
--   p_to_epoch, p_to_offset  committed offset after this batch
--   p_outputs                end offsets of the outputs there, as JSON
--   p_keep                   duplicate events to keep per row
--   p_scopes                 ledger scopes, distinct and sorted by byte
--
-- Per output, ordered by origin, from its headers
--   l_status, l_reason       verdict and reason code
--   l_epoch, l_offset        the raw record
--   l_account, l_source      tenant:flow; sending service
--   l_scope, l_h, l_key      ledger scope, digest and primary key
--   l_bytes, l_payload       payload size and SHA-256
--   l_first, l_expires       the row's window; null for INVALID
--   l_matched                the matching key, unless it is the primary key of both
--
--   k_line, k_h, k_key       aliases of NEW outputs, in line order
--   g_*                      raw ranges without an output, recorded as gaps
--
-- Returns the position's seq, d_epoch and d_offset. Raises DL001 and DL002.
create or replace function dedup_learn_3(
    p_topic uuid, p_partition integer, p_claim uuid, p_seq bigint,
    p_known_seq bigint, p_known_d_epoch integer, p_known_d_offset bigint,
    p_to_epoch integer, p_to_offset bigint, p_outputs text, p_keep integer, p_scopes text[],
    l_status text[], l_epoch integer[], l_offset bigint[], l_account text[],
    l_scope text[], l_h bigint[], l_key text[], l_reason text[], l_bytes bigint[],
    l_payload bytea[], l_source text[], l_first timestamptz[], l_expires timestamptz[],
    l_matched text[], k_line integer[], k_h bigint[], k_key text[],
    g_from_epoch integer[], g_from_offset bigint[], g_to_epoch integer[], g_to_offset bigint[],
    out seq bigint, out d_epoch integer, out d_offset bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
    v_now      timestamptz;
    v_position dedup_position;
    v_locked   integer;
    v_account  text;
    v_place    tid;
    v_first    timestamptz;
    v_kept     bigint;
    v_row_key  text;
    v_known    boolean;
    v_matched  text;
    v_alias_of text;
    v_reopened timestamptz;
    v_k        integer := coalesce(cardinality(k_line), 0);
    v_a        integer := 1;
begin
    if current_setting('transaction_isolation') <> 'read committed' then
        raise exception 'dedup_learn_3 works under read committed only, not %', current_setting('transaction_isolation')
            using errcode = 'DL001';
    end if;

    -- Scopes first, then the position, as the registration does.
    insert into dedup_scope (scope, gate) select s, 1 from unnest(p_scopes) s order by s collate "C" on conflict do nothing;
    select count(*) into v_locked
    from (select s.scope from dedup_scope s where s.scope = any(p_scopes) order by s.scope for no key update) x;
    if v_locked < coalesce(cardinality(p_scopes), 0) then
        raise exception 'a scope vanished before it was locked' using errcode = 'serialization_failure';
    end if;
    v_now := clock_timestamp();
    select * into v_position from dedup_position p
    where p.topic_id = p_topic and p.partition = p_partition for no key update;
    if not found or v_position.claim <> p_claim or v_position.timeline <> dedup_timeline_1()
       or v_position.seq < p_known_seq or (v_position.d_epoch, v_position.d_offset) < (p_known_d_epoch, p_known_d_offset) then
        raise exception 'claim, timeline, seq or D is not what the session left' using errcode = 'DL002';
    end if;

    update dedup_scope s set max_window = x.win
    from (select y.scope, max(ceil(extract(epoch from y.expires - y.first)))::integer win
          from (select unnest(l_scope) scope, unnest(l_first) first, unnest(l_expires) expires) y where y.scope is not null group by 1) x
    where s.scope = x.scope and s.max_window < x.win;
    if to_regclass('public.dedup_sighting' || to_char(v_now at time zone 'UTC', '_YYYY_MM')) is null then
        perform dedup_months_1(3);
    end if;

    for i in 1 .. coalesce(cardinality(l_status), 0) loop
        v_account := coalesce(l_account[i], '?:?');

        if l_status[i] = 'NEW' then
            v_known := exists (
                select from dedup_ledger d
                where d.h = l_h[i] and d.key = l_key[i] and d.scope = l_scope[i]
                  and d.origin_offset = l_offset[i] and d.origin_epoch = l_epoch[i]
                  and d.origin_partition = p_partition and d.origin_topic = p_topic);
            -- A reopened row comes back closed, so it takes no key from the copy that followed it.
            select min(a.at) into v_reopened from dedup_action a
            where a.scope = l_scope[i] and a.key = l_key[i] and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
              and (a.detail->>'firstSeenAt')::timestamptz = l_first[i];
            -- Treat each alias like the primary key below. Another record loses only the
            -- conflicting key and keeps its others.
            while v_a <= v_k and k_line[v_a] <= i loop
                if k_line[v_a] = i and not v_known then
                    if l_expires[i] > v_now and v_reopened is null then
                        update dedup_ledger d set closed_at = v_now, closed_by = 'learned'
                        where d.h = k_h[v_a] and d.key = k_key[v_a] and d.scope = l_scope[i]
                          and d.closed_at is null and d.expires_at > v_now;
                    end if;
                    if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                        perform dedup_month_1(l_first[i]);
                    end if;
                    insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                              origin_gate, origin_topic, scope, key, alias_of, payload_sha256, hash_mode, source_service, flow, closed_at, closed_by)
                    values (k_h[v_a], l_first[i], l_first[i], l_expires[i], l_offset[i], p_partition, l_epoch[i],
                            1, p_topic, l_scope[i], k_key[v_a], l_key[i], l_payload[i], 'raw', l_source[i], split_part(v_account, ':', 2),
                            v_reopened, case when v_reopened is not null then 'reopened' end);
                end if;
                v_a := v_a + 1;
            end loop;
            continue when v_known;
            -- The record is in clean, so it replaces a live row that another origin
            -- inserted after the loss, unless its own window has ended.
            if l_expires[i] > v_now and v_reopened is null then
                update dedup_ledger d set closed_at = v_now, closed_by = 'learned'
                where d.h = l_h[i] and d.key = l_key[i] and d.scope = l_scope[i]
                  and d.closed_at is null and d.expires_at > v_now;
            end if;
            if to_regclass('public.dedup_ledger' || to_char(l_first[i] at time zone 'UTC', '_YYYY_MM')) is null then
                perform dedup_month_1(l_first[i]);
            end if;
            insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                                      origin_gate, origin_topic, scope, key, payload_sha256, hash_mode, source_service, flow, closed_at, closed_by)
            values (l_h[i], l_first[i], l_first[i], l_expires[i], l_offset[i], p_partition, l_epoch[i],
                    1, p_topic, l_scope[i], l_key[i], l_payload[i], 'raw', l_source[i], split_part(v_account, ':', 2),
                    v_reopened, case when v_reopened is not null then 'reopened' end);
        end if;

        -- Below D it was counted when it was decided.
        continue when (l_epoch[i], l_offset[i]) < (v_position.d_epoch, v_position.d_offset);
        perform dedup_account_1(v_account, date_trunc('hour', case when l_status[i] = 'NEW' then l_first[i] else v_now end, 'UTC'),
                                l_status[i], 1, l_bytes[i]);
        continue when l_status[i] = 'NEW';

        v_kept := 0;
        v_row_key := null;
        if l_status[i] in ('SEEN', 'DRIFT') then
            v_matched := coalesce(l_matched[i], l_key[i]);
            select d.ctid, d.first_seen_at, d.retry_count + 1, d.key, d.alias_of into v_place, v_first, v_kept, v_row_key, v_alias_of from dedup_ledger d
            where d.h = case when v_matched = l_key[i] then l_h[i] else dedup_digest_1(l_scope[i], v_matched) end
              and d.key = v_matched and d.scope = l_scope[i]
              and d.first_seen_at = l_first[i]
            order by d.closed_at is null desc limit 1;
            if v_alias_of is not null then
                -- Counted at the row of the primary key. Rows of one time and key
                -- lie in one scope, so this is the one that the alias names.
                select d.ctid, d.first_seen_at, d.retry_count + 1, d.key into v_place, v_first, v_kept, v_row_key from dedup_ledger d
                where d.h = dedup_digest_1(l_scope[i], v_alias_of) and d.key = v_alias_of and d.scope = l_scope[i]
                  and d.first_seen_at = l_first[i]
                order by d.closed_at is null desc limit 1;
            end if;
            if found then
                update dedup_ledger d set retry_count = d.retry_count + 1, last_seen_at = v_now,
                       drift_count = d.drift_count + case when l_status[i] = 'DRIFT' then 1 else 0 end
                where d.ctid = v_place and d.first_seen_at = v_first;
            else
                v_kept := 0;
            end if;
        end if;
        if v_kept <= p_keep or l_status[i] = 'DRIFT' and (
            select k.room > 0 and l_payload[i] <> all(k.hashes) from dedup_drifts_1(l_scope[i], v_row_key, v_first) k)
        then
            insert into dedup_sighting (seen_at, row_first_seen_at, row_key, matched, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
                                        scope, key, status, state, reason, payload_sha256, source_service, flow)
            values (v_now, case when v_kept > 0 then v_first else l_first[i] end, nullif(v_row_key, l_key[i]), l_matched[i],
                    l_offset[i], p_partition, l_epoch[i], 1, p_topic,
                    coalesce(l_scope[i], v_account), l_key[i], l_status[i],
                    case when l_status[i] <> 'SEEN' then 'open' end, l_reason[i], l_payload[i], l_source[i], split_part(v_account, ':', 2));
        end if;
    end loop;
    insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
    select v_now, p_topic, p_partition, g.*, 'no_output'
    from unnest(g_from_epoch, g_from_offset, g_to_epoch, g_to_offset) g
    on conflict do nothing;

    update dedup_position p
    set seq = greatest(p.seq, p_seq) + 1, updated_at = v_now,
        d_epoch = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.d_epoch end,
        d_offset = case when (p.d_epoch, p.d_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.d_offset end,
        -- The committed offset never decreases, even if a batch is repeated.
        w_epoch = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_epoch else p.w_epoch end,
        w_offset = case when (p.w_epoch, p.w_offset) < (p_to_epoch, p_to_offset) then p_to_offset else p.w_offset end,
        outputs = case when (p.w_epoch, p.w_offset) <= (p_to_epoch, p_to_offset) then p_outputs::jsonb else p.outputs end
    where p.topic_id = p_topic and p.partition = p_partition
    returning p.seq, p.d_epoch, p.d_offset into seq, d_epoch, d_offset;
end
$$;
-- +goose StatementEnd

-- plan: nothing
revoke all on function dedup_decided(), dedup_erase_1() from public;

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
