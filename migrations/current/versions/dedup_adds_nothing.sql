-- Did the last delivery have all that this copy has, and perhaps more?
--
--     an invoice is mailed with its PDF, and goes to clean
--     the bare invoice comes over SFTP
--
--   p_standing  from dedup_standing_hashes
--   p_last      the chunk's last line before it that goes to clean for its row, or null
create or replace function dedup_adds_nothing(p_line dedup_line, p_standing bytea[], p_last dedup_line)
returns boolean
language plpgsql immutable
as $$
declare
    v_hash bytea;
begin
    if p_last.line is not null then
        return (p_line.observed or not p_last.observed) and dedup_covers(p_last.canonical, p_line.canonical);
    end if;

    foreach v_hash in array p_standing loop
        if dedup_covers(v_hash, p_line.canonical) then
            return true;
        end if;
    end loop;
    return false;
end
$$;
