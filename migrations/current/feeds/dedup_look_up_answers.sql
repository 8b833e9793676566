-- Returns the lines, all of them empty files, that get the reason code in l_answer; see ledger.ByDeliverAnswer.
-- A record that was decided before keeps that answer, and so does the retry of a delivered one.
--
--   l_account       tenant:flow
--   l_scope, l_key  the row that the file gets if it is delivered
create or replace function dedup_look_up_answers(
    l_line integer[], l_answer text[], l_account text[], l_feed text[], l_scope text[], l_key text[],
    l_topic uuid[], l_partition integer[], l_offset bigint[]
) returns setof integer
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    return query
    select x.line
    from unnest(l_line, l_answer, l_account, l_feed, l_scope, l_key, l_topic, l_partition, l_offset)
         x (line, answer, account, feed, scope, key, topic, part, o)
    where x.answer = 'feed.' || coalesce(
        (select case when e.key is not null then 'counts' when e.status = 'SEEN' then 'repeats' else 'none' end
         from dedup_event_at(x.topic, x.part, x.o) e where e.feed = x.feed),
        (select 'counts' from dedup_ledger d
         where d.h = dedup_digest(x.scope, x.key) and (d.scope, d.key) is not distinct from (x.scope, x.key)
           and (d.closed_at is null and d.expires_at > now()
                or (d.origin_topic, d.origin_partition, d.origin_offset) = (x.topic, x.part, x.o))
         limit 1),
        (select a.answer from dedup_feed_answer(x.account, x.feed) a));
end
$$;
