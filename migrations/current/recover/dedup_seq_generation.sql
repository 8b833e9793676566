-- Trigger function: puts the home's generation into the upper bits of a position's seq, from
-- where every release copies it into its offset markers (package generation in Go).
-- It waits until the position is in sync, because a low seq reveals lost commits.
-- Only the owner may call it.
create or replace function dedup_seq_generation() returns trigger
language plpgsql volatile security definer
set search_path = pg_catalog, public, pg_temp
as $$
begin
    if new.known_by = dedup_server() then
        new.seq := greatest(new.seq, (select h.generation << 40 from dedup_home h));
    end if;
    return new;
end
$$;
