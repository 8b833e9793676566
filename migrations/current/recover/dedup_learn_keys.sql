-- A step of dedup_learn_rows: lists the keys of the NEW outputs, in line order. A Kafka tombstone has none.
--
-- A reopen also ends an earlier row that the ledger lacked then. Otherwise that row would hold the next copy.
create or replace function dedup_learn_keys(p_outputs dedup_output[]) returns dedup_output_key[]
language plpgsql volatile
as $$
begin
    return array(
        with firsts as materialized (
            select o.line, o.aliases || o.key as keys, o.alias_h || o.h as digests, w.start,
                   o.window_end is not null and not dedup_untimed(o.scope, w.start) as by_window,
                   (select a.at
                    from dedup_action a, cast(a.detail->>'firstSeenAt' as timestamptz) reopened (first_seen_at)
                    where a.scope = o.scope and a.key = o.key and a.kind = 'reopen' and a.detail->>'outcome' = 'done'
                      and (reopened.first_seen_at = o.first_seen_at
                           or reopened.first_seen_at > o.first_seen_at and a.at < o.expires_at)
                    order by a.at limit 1) as reopened_at
            from unnest(p_outputs) o,
                 lateral (select dedup_window_start(o.record_time, o.first_seen_at) as start) w
            where o.status = 'NEW' and o.key is not null
        )
        select row(f.line, f.n = cardinality(f.keys), f.by_window, f.digests[f.n], f.start, f.reopened_at,
                   f.keys[f.n])::dedup_output_key
        from (select f.*, generate_subscripts(f.keys, 1) as n from firsts f) f);
end
$$;
