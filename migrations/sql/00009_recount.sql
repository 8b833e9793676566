-- +goose Up
-- The registration again, under its name: it takes and answers the same.
--
-- It left a repeat counted at the row of which it is none any more:
--
--	R is registered; a copy C is SEEN of R, and R counts it
--	the batch of C is thrown back, and R's window ends
--	C comes again: it makes a row of its own and is NEW
--
-- The account and the sighting of C were corrected then, retry_count and
-- drift_count of R were not. Nothing else differs. A repeat beyond
-- sightings.keep_per_key has no sighting and stays counted.

-- plan: nothing
create type dedup_left_1 as (line integer, first_seen_at timestamptz, drift boolean);
