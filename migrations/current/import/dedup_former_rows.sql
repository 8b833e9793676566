-- A step of dedup_import_delivered: returns the live rows of an imported document's file in a ledger scope.
--
--   p_key  the file's key there. Without one, the row is found by its bytes, which may need a month's bloom index.
create or replace function dedup_former_rows(p_line dedup_line, p_scope text, p_key text)
returns setof dedup_ledger
language plpgsql volatile
set enable_bitmapscan = on
as $$
declare
    v_window constant integer := (select s.max_window from dedup_scope s where s.scope = p_scope);
    v_from   constant timestamptz := now() - make_interval(hours => 1, secs => v_window);
    v_rows   dedup_ledger[];
begin
    if coalesce(v_window, 0) = 0 then
        return;
    end if;

    if p_key is null then
        v_rows := array(
            select d from dedup_ledger d
            where substr(d.payload_sha256, 1, 7) = substr(p_line.payload, 1, 7) and d.first_seen_at >= v_from
              and split_part(d.key, ':', 1) in ('as2', 'as4', 'sbdh', 'oftp2'));
    else
        v_rows := array(
            select d from dedup_ledger d
            where d.h = dedup_digest(p_scope, p_key) and d.key = p_key and d.first_seen_at >= v_from);
    end if;

    return query
    select d.* from unnest(v_rows) d
    where d.scope = p_scope and d.alias_of is null and d.closed_at is null and d.expires_at > clock_timestamp()
      and (d.payload_sha256 = p_line.payload or d.key like 'file:%') -- which is a hash of the contents
      and d.origin_gate <> dedup_gate_api() -- its client has an ID that depends on the key
      and not exists (
          select from dedup_in_gap(d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset))
      -- A held copy names the ledger scope in its headers, and its release looks for the row there.
      and (d.scope = p_line.scope or d.scope not like '%:\_observed' and not exists (
          select from dedup_row_events(d.scope, d.key, d.first_seen_at) e where e.state = 'open'));
end
$$;
