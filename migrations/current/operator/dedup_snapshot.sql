-- Reads resends and replays, and the offset of the operator topic up to which their receipts are stored.
-- It is stable, so all its statements see one snapshot. Each filter calls it once a second, so it keeps
-- its plans, and opens the ledger's months only if there is a resend to return.
--
--   p_query  state.Query
--
-- Returns state.Snapshot.
create or replace function dedup_snapshot(p_query jsonb) returns jsonb
language plpgsql stable
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_pending constant boolean := p_query->>'pending';
    v_ids     uuid[] := array(select jsonb_array_elements_text(p_query->'resends')::uuid);
    v_resends jsonb;
    v_replays jsonb[];
begin
    if v_pending then
        v_ids := v_ids || array(
            select q.id from dedup_resend q where q.state = 'queued' order by q.queued_at limit 100);
    end if;
    if p_query ? 'hashes' then -- offset 0 keeps the planner from scanning the index of all releases
        v_ids := v_ids || array(
            select q.id
            from jsonb_array_elements_text(p_query->'hashes') h,
                 lateral (select r.id, r.doc from dedup_resend r where r.doc->>'sha256' = h offset 0) q
            where q.doc->>'kind' = 'release'
              and not exists (select from dedup_rejected(q.id::text, decode(h, 'hex'))));
    end if;
    if p_query ? 'from' then
        v_ids := v_ids || array(
            select q.id from dedup_resend q
            where q.state = 'sent' and q.doc->>'kind' = 'release'
              and p_query->>'from' in (q.doc#>>'{raw,topic}', q.doc#>>'{to,topic}'));
    end if;

    if v_ids <> '{}' then
        select jsonb_agg(r.doc || jsonb_build_object('state', r.state, 'action', r.action, 'verdict', (
                   select v.verdict from dedup_redriven_verdict(r.doc) v where r.state = 'sent'))
               order by r.queued_at)
        into v_resends
        from dedup_resend r where r.id = any(v_ids);
    end if;

    v_replays := array(
        select r.doc || jsonb_build_object(
            'state', r.state, 'error', r.error, 'rate', r.rate, 'background', r.background,
            'leased', exists (
                select from dedup_lease l where l.name = 'replay-' || r.id and l.expires_at > clock_timestamp()))
        from dedup_replay r
        where r.id = p_query->>'replay' or (p_query->>'replays')::boolean
           or v_pending and r.state = 'running' and r.background
        order by r.state = 'running' desc, (r.doc->>'startedAt')::timestamptz desc limit 100);

    return jsonb_build_object(
        'applied', (select j.next_offset from dedup_journal j where j.topic_id = (p_query->>'journal')::uuid),
        'resends', v_resends, 'replays', v_replays);
end
$$;
