-- Returns the block of offsets to which a pack is limited. A full one nearly fills a page.
create or replace function dedup_block(p_offset bigint) returns bigint
language sql immutable
as $$
    select p_offset / 64
$$;
