-- Says why a release would harm the consumer although its payload is not in clean. For example, version 2 of an
-- order waits for review while version 3 passes: releasing it now would undo version 3. Without a reason it returns
-- no row. The first reason that applies counts, and at says since when.
--
--   later     a newer version of the document was delivered, or a delivered version arrived later, in a new envelope
--   document  the copy is another document than its original, and that document was delivered with other content
--   current   the copy is a change back, but the consumer has rejected the change and so has this version
--   reopened  the key was reopened for a resend, which would pass as well
--
--   p_doc                state.Resend, which describes the held copy
--   p_key                the primary key of the copy's row
--   p_seen_at, p_reason  of the copy's event, or null
--   p_queued_at          of this release, while it is queued
--
-- A statement opens each month of its tables before it reads a row. So each reason has its own, which runs only if
-- the reason can apply.
create or replace function dedup_superseded(
    p_doc jsonb, p_key text, p_seen_at timestamptz, p_reason text, p_queued_at timestamptz
)
returns table (how text, at timestamptz)
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set enable_seqscan = off
as $$
declare
    v_scope     constant text := p_doc->>'scope';
    v_first     constant timestamptz := p_doc->>'firstSeenAt';
    v_own_key   constant boolean := p_doc#>'{document,kind}' is not null; -- the document is its primary key

    -- Those of the copy's keys that name its document, and not a transmission.
    v_documents constant text[] := array(
        select k.key from jsonb_array_elements_text(p_doc#>'{document,keys}') with ordinality k (key, n)
        where case when v_own_key then k.n = 1 else k.n > 1 and not dedup_envelope(k.key) end);
    -- Under replaced key rules the document has another alias, and an XML invoice needs none.
    v_numbers   constant text[] := v_documents || array(
        select k from unnest(array[p_doc->>'matched', p_doc->>'key']) k where dedup_numbered(k));
    -- A message without a document has versions under its ID, unless that names a transmission or a file.
    v_names     constant text[] := case
        when cardinality(v_numbers) > 0 or dedup_envelope(p_doc->>'key') or p_doc->>'key' like 'file:%' then v_numbers
        else array[p_doc->>'key'] end;

    v_offset    constant bigint := p_doc#>>'{raw,offset}';
    v_version   constant bytea := decode(coalesce(p_doc#>>'{document,canonical}', p_doc->>'sha256'), 'hex');
begin
    if cardinality(v_names) > 0 and dedup_may_be_followed(v_scope, p_key, v_first, p_seen_at, p_doc) then
        return query
        with history as (
            -- All arrivals of the message, without this release and those that are queued behind it.
            select a.*,
                   bool_or(a.delivered_at is not null) over (partition by a.version) as version_delivered,
                   rank() over (partition by a.keys[1], case when v_own_key then a.payload else a.version end
                                order by a.seen_at, a."offset") = 1 as new_envelope
            from dedup_arrivals(v_scope, p_key, v_first) a
            where (a.release).id is distinct from (p_doc->>'id')::uuid
              and ((a.release).state = 'queued' and a.delivered_at > p_queued_at) is not true
        ), later as (
            -- The same document's arrivals after the copy: by time, or without one by offset on the same partition.
            select h.* from history h
            where coalesce((h.seen_at, h."offset") > (p_seen_at, v_offset),
                           ((h.release).doc->'raw') - 'offset' = (p_doc->'raw') - 'offset' and h."offset" > v_offset)
              and exists (select from unnest(h.keys) own, unnest(v_names) k where dedup_same_document(own, k))
              -- A row that a release has made is dated by that release, and not by its copy's arrival.
              and not (h."offset" = -1 and exists (
                  select from history r where ((r.release).doc->>'registeredAt')::timestamptz = v_first
                                          and r.payload = h.payload))
        ), last_return as materialized (
            -- The last time that the partner sent the copy's version again, in a new envelope.
            select l.* from later l where l.version = v_version and l.new_envelope
            order by l.seen_at desc nulls last, l."offset" desc limit 1
        )
        -- A later arrival was delivered, or has gone back to a delivered version.
        select 'later', coalesce(x.delivered_at, x.seen_at) from later x
        where (x.delivered_at is not null or (x.version_delivered and x.new_envelope))
          and not exists ( -- the partner has returned to this copy since, and no newer item stands for that
              select from last_return again
              where (again.seen_at, again."offset") >= (x.seen_at, x."offset")
                and (x.delivered_at is null or not again.version_delivered))
        limit 1;
        if found then
            return;
        end if;
    end if;

    -- The copy was held because a newer version had overtaken it, and the consumer still has that one.
    if p_reason = 'drift.late' then
        return query
        select 'later', v.at
        from dedup_event_sent(p_doc) e,
             lateral (select s.record_time from dedup_sighting s where s.ctid = e.place and s.seen_at = e.seen_at) s,
             dedup_versions(v_scope, p_key, e.row_first_seen_at) v
        where not v.rejected and not v.other_message and v.version <> v_version
          and coalesce(v.record_time, v.at) > s.record_time
        limit 1;
        if found then
            return;
        end if;
    end if;

    -- A later version was delivered from a row that other key rules gave the document.
    if p_doc#>'{document,elsewhere}' is not null then
        return query
        select 'later', a.at
        from jsonb_array_elements(p_doc#>'{document,elsewhere}') o,
             dedup_rows_since(o->>'scope', o->>'key', p_doc) d,
             lateral (select * from dedup_versions(d.scope, d.key, d.first_seen_at) offset 0) a
        where d.closed_at is null and not a.rejected
          and case when (a.topic::text, a.partition::text) = (p_doc->>'rawTopicId', p_doc#>>'{raw,partition}')
                   then a."offset" > v_offset
                   else a.at > least(p_seen_at, ( -- a recovered event has the time of its recovery
                       select s.record_time from dedup_event_sent(p_doc) e, dedup_sighting s
                       where s.ctid = e.place and s.seen_at = e.seen_at)) end
          and (d.scope, d.key) is distinct from (p_doc#>>'{document,scope}', v_documents[1])
        limit 1;
        if found then
            return;
        end if;
    end if;

    -- The copy's own document has a live row with another payload.
    if cardinality(v_documents) > 0 then
        return query
        select 'document', d.first_seen_at
        from unnest(v_documents) k,
             dedup_rows_since(case when v_own_key then p_doc#>>'{document,scope}' else v_scope end, k, p_doc) d
        where d.closed_at is null and d.expires_at > now()
          and (-- It is not the row that held the copy,
               (coalesce(d.alias_of, d.key) <> p_key and k is distinct from p_doc->>'matched')
               -- or it has replaced that row after a withdrawal.
               or (exists (select from dedup_rejections(v_scope, p_key, v_first)) and d.first_seen_at > v_first
                   and exists (select from dedup_versions(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) v
                               where not v.rejected)))
          and d.payload_sha256 <> decode(p_doc->>'sha256', 'hex')
          and not exists (select from dedup_rows_since(v_scope, k, p_doc) o
                          where o.first_seen_at = v_first and o.alias_of = p_key)
        limit 1;
        if found then
            return;
        end if;
    end if;

    -- A was delivered, then B, and the copy is A again. The consumer has rejected B, so it still has A.
    if p_reason = 'drift.reverted' then
        return query
        select 'current', v.at
        from dedup_event_sent(p_doc) e,
             lateral (select v.* from dedup_versions(v_scope, p_key, e.row_first_seen_at) v
                      where not v.rejected and not v.other_message and v.delivery is distinct from p_doc->>'id'
                      order by v.at desc, v."offset" desc limit 1) v
        where v.version = v_version
          and exists (select from dedup_rejections(v_scope, p_key, v_first) r where r.version <> v_version)
        limit 1;
        if found then
            return;
        end if;
    end if;

    -- The key was reopened, and no copy of the document has made a new row yet.
    return query
    select 'reopened', max(d.closed_at) from dedup_rows_since(v_scope, p_key, p_doc) d
    where d.first_seen_at >= v_first
    having bool_and(d.closed_by is not distinct from 'reopened' and d.expires_at > now())
       and not exists (select from unnest(v_documents) k, dedup_rows_since(v_scope, k, p_doc) o
                       where o.first_seen_at > v_first);
end
$$;
