-- Records this database as the ledger's home. Writes nothing if the record is current.
--
--   p  ledger              the caller's; a database with another ID is left alone
--      addresses, archive  from the caller's settings
--      cache               the ID in the Redis keys from now on
--      generation          the one that the caller has worked in; a restore may have lost it
--      takeOver            the caller found the home elsewhere. The former addresses are
--                          dropped, unless it uses one. Of two callers, the first wins
--      successor           the takeover follows a promotion, so this server may go on writing the archive
create or replace function dedup_claim_home(p jsonb) returns void
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
declare
    v_ours text[] := array(select jsonb_array_elements_text(p->'addresses'));
    v_take constant boolean := p->>'takeOver';
    v_was  dedup_home;
    v_new  dedup_home;
begin
    if not exists (select from dedup_meta m where m.ledger_id = (p->>'ledger')::uuid) then
        return;
    end if;
    if v_take then
        perform from dedup_home for no key update;
        if (dedup_read_home(p->'addresses')->>'here')::boolean then
            return;
        end if;
    end if;
    select * into v_was from dedup_home;
    v_new := v_was;
    v_new.generation := greatest(v_was.generation, (p->>'generation')::bigint);
    if not v_take and v_was.newest_generation > v_was.generation then
        if v_was.newest_generation > v_new.generation or (dedup_read_home(p->'addresses')->>'unchanged')::boolean then
            return; -- it was replaced
        end if;
    end if;
    v_new.database_id := dedup_database();
    v_new.server_id := dedup_server();
    v_new.beside := false;
    v_new.cache_id := nullif(p->>'cache', p->>'ledger');
    if p->>'archive' <> all(v_was.archives || ''::text) then
        v_new.archives := v_was.archives || (p->>'archive');
    end if;
    if v_take and (p->>'successor')::boolean is not true then
        v_new.former_servers := '{}';
    elsif v_new.server_id <> v_was.server_id then
        v_new.former_servers := (v_was.server_id || v_was.former_servers)[:100];
    end if;
    if v_take and (not v_was.addresses && v_ours or v_was.newest_generation > v_was.generation) then
        v_new.generation := greatest(v_new.generation, v_was.newest_generation) + 1;
        v_new.addresses := v_ours;
    elsif not v_was.addresses @> v_ours then
        v_new.addresses := array(select distinct unnest(v_was.addresses || v_ours));
    end if;
    if v_new is distinct from v_was then
        update dedup_home set database_id = v_new.database_id, server_id = v_new.server_id, beside = false, beside_mark = null,
                              generation = greatest(generation, v_new.generation), former_servers = v_new.former_servers,
                              cache_id = v_new.cache_id, archives = v_new.archives, addresses = v_new.addresses;
    end if;
end
$$;
