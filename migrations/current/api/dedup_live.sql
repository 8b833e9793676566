-- Returns the live rows of keys in the ledger scope p_scope. It writes and locks nothing.
-- An orphan is left out, because the next copy of its key is NEW.
--
--   p_both      the scope has a flow with entry: both
--   p_h, p_key  digests and keys; line is the index into them
--
-- It raises DL004 if Kafka may feed the scope and PostgreSQL may lack committed records.
create or replace function dedup_live(p_scope text, p_both boolean, p_h bigint[], p_key text[])
returns table (line integer, first timestamptz, expires timestamptz, ingress smallint,
               topic uuid, part integer, epoch integer, "offset" bigint, client text, attempt text)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_gate smallint;
    v_from timestamptz;
    v_end  constant timestamptz := dedup_horizon(now());
begin
    select s.gate, now() - make_interval(secs => s.max_window) - interval '1 hour' into v_gate, v_from
    from dedup_scope s where s.scope = p_scope;
    if p_both or v_gate is distinct from dedup_gate_api() then
        perform dedup_caller(array[p_scope], array['both']);
    end if;
    return query
    select x.i, r.*
    from (select generate_subscripts(p_h, 1) i, unnest(p_h) h, unnest(p_key) key) x,
         lateral (select d.first_seen_at, d.expires_at, d.origin_gate, d.origin_topic,
                         coalesce(d.origin_partition, 0), coalesce(d.origin_epoch, 0), coalesce(d.origin_offset, 0),
                         coalesce(d.origin_client, '')::text, coalesce(d.origin_attempt, '')::text
                  from dedup_ledger d
                  where d.h = x.h and d.first_seen_at >= v_from and d.first_seen_at < v_end
                    and d.key = x.key and d.scope = p_scope
                    and d.closed_at is null and d.expires_at > now()
                    and not exists (select from dedup_gap g
                                    where g.topic_id = d.origin_topic and g.partition = d.origin_partition
                                      and (g.from_epoch, g.from_offset) <= (d.origin_epoch, d.origin_offset)
                                      and (d.origin_epoch, d.origin_offset) < (g.to_epoch, g.to_offset) offset 0)
                  limit 1) r;
end
$$;
