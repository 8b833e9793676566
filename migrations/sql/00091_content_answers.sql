-- +goose Up

-- An answer for one content is a feed.answer with the key content:FEED:HASH. Release 0.9.0 repeats its receipt
-- unchanged, and reads only the keys feed:FEED, so it never takes one for a wide answer.
-- plan: locks dedup_decision SHARE
-- plan: scans dedup_decision
create index dedup_decision_content on dedup_decision ((doc->>'key')) where doc->>'key' like 'content:%';
