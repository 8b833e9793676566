-- +goose Up
-- Acts of people on what waits for them: open sightings and gaps.

-- Which act has closed it: asked again, the same is answered.
-- plan: locks dedup_sighting ACCESS EXCLUSIVE
alter table dedup_sighting add column action bigint;
-- plan: locks dedup_gap ACCESS EXCLUSIVE
alter table dedup_gap add column action bigint;

-- plan: nothing
comment on column dedup_sighting.action is 'id in dedup_action of the act that closed it';
-- plan: nothing
comment on column dedup_gap.action is 'id in dedup_action of the act that acknowledged it';

-- What waits, by time; and what has waited or does, by its place. Sightings of SEEN,
-- which are nearly all, are in neither. The table is locked already.
-- plan: scans dedup_sighting
create index dedup_sighting_open on dedup_sighting (seen_at) where state = 'open';
-- plan: scans dedup_sighting
create index dedup_sighting_place on dedup_sighting (origin_topic, origin_partition, origin_offset) where state is not null;
-- plan: scans dedup_sighting
create index dedup_sighting_attempt on dedup_sighting (origin_client, origin_attempt) where state is not null and origin_client is not null;
