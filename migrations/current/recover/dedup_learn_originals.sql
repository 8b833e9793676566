-- A step of dedup_learn: lists the outputs that may need an event, in line order, each with the primary row of its
-- original. If that row is not recovered yet, the matching key stands in until dedup_early_duplicates replaces it.
--
-- An output that the ledger has counted has had its event. But it may have become a correction since.
create or replace function dedup_learn_originals(p_outputs dedup_output[]) returns dedup_output_event[]
language plpgsql volatile
as $$
begin
    return array(
        with wanted as materialized (
            select o.line, o.counted, o.scope, o.first_seen_at, o.record_time,
                   case when o.status <> 'INVALID' and o.key is not null then coalesce(o.matched, o.key) end as key
            from unnest(p_outputs) o
            where case when o.counted then o.status = 'DRIFT' and o.reason = 'correction'
                       when o.status = 'SEEN' then o.key is not null or o.reason = 'feed.repeats'
                       else o.status <> 'NEW' end
        ), originals as (
            select w.line, w.counted, w.first_seen_at,
                   case when matched.alias_of is null then matched.place else main.place end as place,
                   case when matched.alias_of is null then matched.retry_count else main.retry_count end as retries,
                   case when main.place is null then w.key else matched.alias_of end as key
            from wanted w
                 left join dedup_learn_row(w.scope, w.key, w.first_seen_at, w.record_time) matched on true
                 left join dedup_learn_row(w.scope, matched.alias_of, w.first_seen_at, w.record_time) main on true
        )
        select row(r.line, r.place, coalesce(r.retries + count(*) filter (where not r.counted) over same_row, 0),
                   r.key)::dedup_output_event
        from originals r
        window same_row as (partition by r.first_seen_at, r.place order by r.line)
        order by r.line);
end
$$;
