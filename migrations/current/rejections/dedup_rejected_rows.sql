-- Returns the rows of which the consumer has rejected a delivery, as indexes into p_stored.
create or replace function dedup_rejected_rows(p_lines dedup_line[], p_stored dedup_row[]) returns integer[]
language plpgsql volatile
as $$
begin
    if not exists (select from dedup_decision d where d.kind = 'reject') then
        return '{}';
    end if;

    return array(
        select r.ordinality from unnest(p_stored) with ordinality r
        where exists (select from dedup_rejections(p_lines[r.nth].scope, r.key, r.first_seen_at)));
end
$$;
