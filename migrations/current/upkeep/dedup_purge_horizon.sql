-- Returns the time from which purge_after counts back: now, or when the slowest consumer group
-- last had no lag. A record that waits in a raw topic may be a duplicate of any later window.
-- On a new server nothing is purged until a filter has started, because legal holds may be missing.
create or replace function dedup_purge_horizon() returns timestamptz
language sql stable
set search_path = pg_catalog, public, pg_temp
as $$
    select least(now(), min(case when p.known_by not in ('', (select dedup_server())) then 'epoch'
                                 else coalesce(c.caught_up_at, 'epoch') end))
    from dedup_filtered_positions() p left join dedup_caught_up c using (group_name)
$$;
