-- What does the consumer have now? Lists every delivery of a message, and says whether the consumer has rejected it.
-- Callers order them by (at, "offset"). A row that a release has made stands for that release.
--
--   p_scope, p_key, p_first  the message's row: ledger scope, primary key, first_seen_at
--   delivery          its name; see dedup_rejection_id
--   how               original, correction, observed or release
--   at                a recovered event has the time of its recovery
--   version           a hash that equal payloads share
--   gate … "offset"   the raw record; a release has no epoch
--   keys              the copy's own, the primary one first
--   release           state.Resend, of a release
--   queued            the release is not sent yet
--   other_message     the row has only held it back: it is another document, or an equal file
--   rejection         state.Decision, if it was rejected
create or replace function dedup_versions(p_scope text, p_key text, p_first timestamptz) returns table (
    delivery text, how text, at timestamptz, payload bytea, version bytea, kind text, flow text,
    gate smallint, topic uuid, partition integer, epoch integer, "offset" bigint,
    keys text[], record_time timestamptz, envelope text, source_name text,
    release jsonb, queued boolean, other_message boolean, rejected boolean, rejection jsonb
)
language plpgsql stable rows 3
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
begin
    return query select * from dedup_list_versions(p_scope, p_key, p_first);
end
$$;
