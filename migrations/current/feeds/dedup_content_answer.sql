-- Returns the last answer for one content of a feed: counts, repeats, or none if it was forgotten.
-- dedup_feed_answer says what they mean. The planner inlines it.
--
--   p_account   tenant:flow
--   p_contents  the file's canonical hash
create or replace function dedup_content_answer(p_account text, p_feed text, p_contents bytea)
returns table (answer text)
language sql stable
as $$
    select d.doc->>'place'
    from public.dedup_decision d
    where d.doc->>'key' = ('content:' || p_feed || ':' || encode(p_contents, 'hex')) collate "default"
      and d.doc->>'key' like 'content:%'
      and (d.kind, d.doc->>'scope') is not distinct from ('feed.answer', p_account)
    order by (d.doc->>'at')::timestamptz desc
    limit 1
$$;
