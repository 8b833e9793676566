-- Returns the reason code of a new copy of a version that the consumer wants; see dedup_wanted.
-- It is correction if the copy passes, drift.repeated if a clerk already has an item for the version,
-- and otherwise drift.rejected, which opens one.
--
--   p_key, p_first  the message's row: primary key, first_seen_at
--   p_passes        the copy may go to clean without a person
--   p_in_review     an earlier line of the chunk has opened an item for it
create or replace function dedup_after_rejection(
    p_gate smallint, p_line dedup_line, p_key text, p_first timestamptz, p_rejected_at timestamptz,
    p_passes boolean, p_in_review boolean
) returns text
language plpgsql volatile
as $$
declare
    has_item boolean;
begin
    if p_passes then
        return 'correction';
    end if;

    has_item := p_in_review or exists (
        select from dedup_equal_drifts(p_line.scope, p_key, p_first, p_line.payload, p_line.mode, p_line.canonical) e
        where e.reason = 'drift.rejected'
          and (e.gate = dedup_gate_kafka() or p_gate <> dedup_gate_kafka())
          and (e.state = 'open' or e.state = 'dismissed' and e.seen_at > p_rejected_at)
          -- After a later delivery, the item could no longer be released.
          and not exists (select from dedup_versions(p_line.scope, p_key, p_first) d
                          where (d.at, d."offset") > (e.seen_at, e."offset")
                            and (not d.rejected or d.payload = e.payload and d.how = 'release')));

    return case when has_item then 'drift.repeated' else 'drift.rejected' end;
end
$$;
