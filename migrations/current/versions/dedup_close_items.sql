-- Closes the open review items whose payload a chunk sends to clean, as after a reopen or a window's end.
-- It reads dedup_waiting with the owner's privileges.
--
--   p_verdicts  as in dedup_register
create or replace function dedup_close_items(p_lines dedup_line[], p_verdicts dedup_verdict[]) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    c_most    constant integer := cardinality(p_lines);
    c_ids     constant text[] := '{ce,hdr,headers,record_key,rest}'; -- keys that a sender gives beside the payload
    v_tenants text[];
    v_hashes  bytea[];
    v_from    timestamptz;
    v_item    record;
begin
    if exists (select from dedup_decision d where d.item_state = 'open') then
        perform dedup_follow_up_chunk(p_lines, p_verdicts);
    end if;

    if not exists (select from dedup_waiting) then
        return;
    end if;

    -- Usually the chunk's tenants have fewer items than lines. Reading them all is then cheaper than a lookup
    -- for each line.
    v_tenants := array(select split_part(x.scope, ':', 1) from (select distinct (unnest(p_lines)).scope) x);
    v_hashes := array(select w.hash from dedup_waiting w where w.tenant = any(v_tenants) and w.drift limit c_most);
    if cardinality(v_hashes) = 0 then
        return;
    end if;

    -- Keep the hashes that both a line and an item have.
    select array_agg(w.hash), min(w.seen_at) into v_hashes, v_from
    from unnest(p_lines) l,
         lateral (values (l.payload), (nullif(l.canonical, l.payload))) h (hash),
         lateral (select w.* from dedup_waiting w
                  where w.tenant = split_part(l.scope, ':', 1) and w.drift and w.hash = h.hash
                  order by w.seen_at limit 1) w
    where l.alias_of is null
      and (cardinality(v_hashes) = c_most
           or l.payload in (select unnest(v_hashes))
           or l.canonical in (select unnest(v_hashes)));
    if v_hashes is null then
        return;
    end if;

    for v_item in
        with held as (
            select x.line from unnest(p_verdicts) x where x.status <> 'NEW' and x.reason is distinct from 'correction'
        ), delivered as (
            select l.* from unnest(p_lines) l
            where (l.payload in (select unnest(v_hashes)) or l.canonical in (select unnest(v_hashes)))
              and l.scope is not null and l.kind is distinct from 'file.copy'
              and (l.observed or (l.line in (table held)) is not true)
            offset 0
        )
        select distinct on (s.seen_at, s.ctid) s.ctid as place, s.seen_at,
               coalesce('api:' || l.client || '/' || l.attempt, concat_ws('/', l.topic, l.partition, l."offset")) as raw
        from delivered l,
             lateral (values (l.payload), (l.canonical)) h (hash),
             lateral (select s.ctid, s.* from dedup_sighting s
                      where coalesce(s.canonical_sha256, s.payload_sha256) = h.hash
                        and s.state like 'open' and s.status = 'DRIFT'
                        and (s.seen_at > v_from or s.seen_at = v_from) -- see dedup_equal_events
                      offset 0) s
        where split_part(s.scope, ':', 1) = split_part(l.scope, ':', 1)
          and (s.payload_sha256 = l.payload or s.hash_mode = l.mode)

          -- A backlog or a recovery can bring an earlier delivery, which another version has replaced since.
          and ((s.origin_topic, s.origin_partition) = (l.topic, l.partition)
               and s.origin_offset > l."offset") is not true

          -- On another partition, such a delivery has an older row than the item.
          and not exists (
              select from dedup_ledger d
              where d.h = dedup_digest(l.scope, l.key)
                and (d.origin_topic, d.origin_partition, d.origin_offset)
                    is not distinct from (l.topic, l.partition, l."offset")
                and (d.first_seen_at < s.row_first_seen_at and l.topic is not null) is true
              offset 0)

          -- An observed channel decides nothing for another; see dedup_only_observed.
          and (not l.observed or s.document_kind is null or s.flow = split_part(l.account, ':', 2))

          -- An API request closes only the item of a rejected version, and a rejected delivery closes none.
          and (l.client is null or s.reason = 'drift.rejected')
          and not exists (
              select from dedup_rejected(dedup_delivery(l.topic, l.partition, l."offset", null), l.payload))

          -- An equal file, or a copy from a later window or another flow, may be a message of its own.
          and not dedup_own_message(s.reason)

          -- A change back always has a payload that its own row has delivered.
          and (s.reason is distinct from 'drift.reverted'
               or coalesce(s.row_key, s.key) is distinct from coalesce(l.alias_of, l.key))

          -- The record must share a key with the item. After a change of key rules it need only be of the same
          -- flow and clean topic, unless both keys are the sender's own IDs.
          and (s.scope = l.scope and l.key = any(string_to_array(concat_ws(' ', s.key, s.row_key, s.aliases), ' '))
               or s.flow = split_part(l.account, ':', 2)
                  and (s.scope = l.scope or strpos(s.scope || ' ' || l.scope, ':_to.') = 0)
                  and s.seen_at < (select m.rules_at from dedup_meta m)
                  and (s.key = l.key
                       or not array[split_part(s.key, ':', 1),
                                    split_part(coalesce(l.alias_of, l.key), ':', 1)] <@ c_ids))
        order by s.seen_at, s.ctid, l.line -- the audit event names the first of several deliveries
    loop
        perform dedup_close_equal(array[v_item.place], array[v_item.seen_at], array[v_item.raw]);
    end loop;
end
$$;
