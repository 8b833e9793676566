-- Says whether release 0.3.0, whose body hash differs, may have made a row that was first seen at a time.
create or replace function dedup_has_old_hash(p_first timestamptz) returns boolean
language plpgsql volatile
as $$
begin
    return (p_first > (select m.hashes_revised_at from dedup_meta m)) is not true;
end
$$;
