-- +goose Up

-- plan: locks dedup_sighting ACCESS EXCLUSIVE
-- +goose StatementBegin
do $$
begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    alter table dedup_sighting
        add column aliases text collate "C",
        add column delivered_as varchar(8) collate "C";
    comment on column dedup_sighting.aliases is 'of a DRIFT, separated by spaces';
    comment on column dedup_sighting.delivered_as is 'observed: observe mode sent this copy to clean; equal: its item was closed by an equal copy';

    -- For dedup_last_delivery_1, dedup_drifts_2 and dedup_close_items_1. The months are built after the migrations.
    create index dedup_sighting_version on only dedup_sighting ((coalesce(row_key, key) || ' ' || scope), seen_at, origin_offset)
        where reason = 'correction' or delivered_as = 'observed' and status = 'DRIFT';
    create index dedup_sighting_waiting on only dedup_sighting ((scope || '/' || coalesce(row_key, key))) where state like 'open' and status = 'DRIFT';
    create index dedup_sighting_waiting_hash on only dedup_sighting ((coalesce(canonical_sha256, payload_sha256))) where state like 'open' and status = 'DRIFT';
end
$$;
-- +goose StatementEnd

-- For dedup_releases_1 and dedup_close_sent_1. The table has a row per operator action.
-- plan: locks dedup_resend SHARE
-- plan: scans dedup_resend
create index dedup_resend_message on dedup_resend (((doc->>'scope') || ' ' || coalesce(doc->>'rowKey', doc->>'key'))) where doc->>'kind' = 'release';
-- plan: scans dedup_resend
create index dedup_resend_due on dedup_resend (id) where state = 'sent' and (not reviewed or doc->>'kind' = 'release' and not doc ? 'rowKey');
