-- +goose Up

-- plan: nothing
-- +goose StatementBegin
-- Says whether a DRIFT with this reason code is meant for review. The other codes come from
-- dedup_on_drift_1. It has no SET clause, so the planner inlines it.
create or replace function dedup_reviewed_1(p_reason text) returns boolean
language sql immutable
as $$
    select coalesce(p_reason not in ('correction', 'drift.repeated', 'drift.dropped'), true)
$$;
-- +goose StatementEnd

-- plan: nothing
-- +goose StatementBegin
-- Trigger for DRIFT events that are about to open a review item. It opens none if the reason
-- says so, or if the row has an item for the same payload, whatever became of that. As a
-- trigger it also covers recovery and the functions of earlier releases. All writers hold
-- the scope lock.
--
-- An item that cannot be released does not stand in for a Kafka record: one from the API,
-- or one whose record lies in a gap.
create or replace function dedup_review_once() returns trigger
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
set plan_cache_mode = force_generic_plan
set enable_seqscan = off
as $$
declare
    v_key constant text := coalesce(new.row_key, new.key);
begin
    if not dedup_reviewed_1(new.reason) then
        new.state := null;
    elsif exists (
        select from (select s.* from dedup_sighting s where s.scope = new.scope and s.key = v_key and s.row_key is null
                     union all
                     select s.* from dedup_sighting s where s.scope = new.scope and s.row_key = v_key
                     offset 0) e
        where e.row_first_seen_at = new.row_first_seen_at and e.payload_sha256 = new.payload_sha256 and e.status = 'DRIFT' and e.state is not null
          and (e.origin_gate = 1 or new.origin_gate <> 1)
          and not exists (select from dedup_gap g
                          where g.topic_id = e.origin_topic and g.partition = e.origin_partition
                            and (g.from_epoch, g.from_offset) <= (e.origin_epoch, e.origin_offset)
                            and (e.origin_epoch, e.origin_offset) < (g.to_epoch, g.to_offset)))
    then
        new.state := null;
    end if;
    return new;
end
$$;
-- +goose StatementEnd
