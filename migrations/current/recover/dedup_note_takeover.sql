-- Notes that another database has taken over the ledger in that generation. The positions
-- are then no longer in sync, and their sessions are fenced.
create or replace function dedup_note_takeover(p_ledger uuid, p_generation bigint) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    update dedup_home h set newest_generation = p_generation from dedup_meta m
    where m.ledger_id = p_ledger and p_generation > greatest(h.generation, h.newest_generation);
    if found then
        perform from dedup_position p order by p.topic_id, p.partition for no key update;
        update dedup_position set known_by = '', claim = gen_random_uuid() where known_by = (select dedup_server());
    end if;
end
$$;
