-- dedup_request_event for a stored state.Resend. It is not inlined, because most statements that name it never call
-- it, and would still open each month.
create or replace function dedup_event_sent(p_doc jsonb) returns table (
    place tid, seen_at timestamptz, scope text, key text,
    status text, state text, action bigint, reason text, delivered_as text,
    row_first_seen_at timestamptz, row_key text, matched text, payload bytea, mode text, canonical bytea,
    topic_id uuid, origin_epoch integer, record_time timestamptz, source_name text
)
language plpgsql stable strict rows 1
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    c_request constant dedup_request := dedup_as_request(p_doc);
begin
    return query select * from dedup_request_event(c_request);
end
$$;
