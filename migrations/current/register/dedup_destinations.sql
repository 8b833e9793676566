-- Returns the ledger scope of each tenant:flow on one raw topic. The first clean topic to get a flow keeps the
-- flow's own scope. Only dedup_separate changes a stored answer.
--
--   p_if_taken  per flow: its scope if its own belongs to another clean topic
--   p_store     keep the answers
--   p_server    if PostgreSQL is no longer this server, the result is null: a restore may have lost who was first
create or replace function dedup_destinations(
    p_topic text, p_clean text, p_flows text[], p_if_taken text[], p_store boolean, p_server text
) returns text[]
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_mirrored text[];
    v_siblings text[];
    v_scopes   text[];
begin
    if p_server <> dedup_server() then
        return null;
    end if;
    if p_store then
        perform pg_advisory_xact_lock(hashtext('dedup_destination'));
    end if;

    -- A mirror adds a prefix to a name. While both topics are filtered, they only have similar names.
    v_mirrored := array(
        select p.topic from dedup_position p
        where right(p_topic, length(p.topic) + 1) = '.' || p.topic
           or right(p.topic, length(p_topic) + 1) = '.' || p_topic
        except
        select f.topic from dedup_filtered_positions() f);
    v_siblings := array(select distinct p.topic from dedup_position p where p.outputs ? p_clean);

    v_scopes := array(
        select coalesce(
            -- 1. This topic has had the flow, or the topic that it mirrors, or one with the same clean topic.
            (select d.scope from dedup_destination d
             where d.tenant_flow = x.flow
               and (d.topic = p_topic or d.topic = any(v_mirrored) or d.topic = any(v_siblings) or d.clean = p_clean)
             order by d.topic = p_topic desc, d.topic = any(v_mirrored) desc, d.topic
             limit 1),
            -- 2. Its own scope belongs to another clean topic. One of another ledger may have a new name here.
            (select x.if_taken from dedup_destination d
             where d.tenant_flow = x.flow and d.scope = x.flow and not d.imported
             limit 1),
            x.flow)
        from unnest(p_flows, p_if_taken) with ordinality x (flow, if_taken, nth)
        order by x.nth);

    if p_store then
        insert into dedup_destination as d (tenant_flow, topic, clean, scope)
        select x.flow, p_topic, p_clean, x.scope from unnest(p_flows, v_scopes) x (flow, scope) order by x.flow
        on conflict (tenant_flow, topic) do update set clean = p_clean, imported = false
        where d.clean is distinct from p_clean or d.imported;
    end if;
    return v_scopes;
end
$$;
