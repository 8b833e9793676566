-- Returns a feed's last wide answer: counts, repeats, or none if it was forgotten. The planner inlines it.
-- A wide answer is a clerk's decision about all equal files of the feed, whatever their contents. Under counts
-- each is delivered as a message of its own, and under repeats it is held as a resend.
--
--   p_account  tenant:flow
create or replace function dedup_feed_answer(p_account text, p_feed text) returns table (answer text)
language sql stable
as $$
    select d.doc->>'place'
    from public.dedup_decision d
    where d.doc->>'key' = ('feed:' || p_feed) collate "default" and d.doc->>'key' like 'feed:%'
      and (d.kind, d.doc->>'scope') is not distinct from ('feed.answer', p_account)
    order by (d.doc->>'at')::timestamptz desc
    limit 1
$$;
