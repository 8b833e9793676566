-- Truncates a past month that the purge has emptied, because a vacuum never shrinks an index.
-- Runs with the owner's privileges. It gives up if the table is in use for long.
create or replace function dedup_shrink_month(p_parent text, p_month timestamptz) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
set lock_timeout = '100ms'
as $$
declare
    c_small constant integer := 1 << 20; -- bytes that are not worth the lock
    v_table constant regclass := substring(p_parent from '^dedup_(?:ledger|sighting|pack)$')
        || to_char(p_month at time zone 'UTC', '_YYYY_MM');
    v_look  constant text := format('select exists (select from %s)', v_table);
    v_used  boolean;
begin
    if p_month + interval '1 month' > now() or pg_total_relation_size(v_table) < c_small then
        return;
    end if;

    -- Look without the lock, and again with it. Only under read committed does the second look see a row that
    -- recovery has just inserted.
    execute v_look into v_used;
    if not v_used and current_setting('transaction_isolation') = 'read committed' then
        execute format('lock table %s', v_table);
        execute v_look into v_used;
        if not v_used then
            execute format('truncate %s', v_table);
        end if;
    end if;
exception when lock_not_available then
    return;
end
$$;
