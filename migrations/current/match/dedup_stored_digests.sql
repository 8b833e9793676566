-- Returns those of p_digests that a row from p_from to p_until has.
--
-- The key index keeps 32 bits of a digest, so in a month of 100 million rows one new key in
-- 21 points at an unrelated row, usually on disk. Probes of single keys wait for each such
-- read in turn, while a bitmap scan requests many pages ahead.
create or replace function dedup_stored_digests(p_digests bigint[], p_from timestamptz, p_until timestamptz)
returns bigint[]
language plpgsql volatile
set enable_bitmapscan = on
as $$
declare
    -- The scan compares each row that it reads with its whole list.
    c_slice constant integer := 500;
    v_slice bigint[];
    v_found bigint[] := '{}';
begin
    -- 0 is the only valid value where the operating system cannot read ahead.
    if current_setting('effective_io_concurrency')::integer between 1 and 31 then
        perform set_config('effective_io_concurrency', '32', true);
    end if;
    for i in 1 .. coalesce(cardinality(p_digests), 0) by c_slice loop
        v_slice := p_digests[i : i + c_slice - 1];
        v_found := v_found || array(
            select d.h from dedup_ledger d
            where d.h = any(v_slice) and d.first_seen_at >= p_from and d.first_seen_at < p_until);
    end loop;
    return v_found;
end
$$;
