-- Gives a live row the name of its invoice as a further alias, unless that name has a row. The first copy may have
-- come before key version 10, or without its VAT ID. The caller holds the scope lock.
--
--   p_scope, p_key, p_first  the row: ledger scope, primary key, first_seen_at
--   p_name                   from dedup_invoice_name
create or replace function dedup_add_invoice_name(p_scope text, p_key text, p_first timestamptz, p_name text)
returns void
language plpgsql volatile strict
as $$
declare
    v_h   constant bigint := dedup_digest(p_scope, p_name);
    v_row dedup_ledger;
begin
    perform from dedup_ledger d
    where d.h = v_h and (d.scope, d.key) is not distinct from (p_scope, p_name)
      and d.closed_at is null and d.expires_at > now();
    if found then
        return;
    end if;

    select d.* into v_row from dedup_ledger d
    where d.ctid = any(dedup_places(p_scope, p_key, p_first, null)) and d.first_seen_at = p_first
      and d.alias_of is null and d.closed_at is null and d.expires_at > now() and d.window_end is null;
    if not found then
        return;
    end if;

    insert into dedup_ledger (
        h, scope, key, alias_of, first_seen_at, last_seen_at, expires_at,
        origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt,
        payload_sha256, canonical_sha256, hash_mode, source_service, flow, record_time, document_kind, document_date)
    select
        v_h, p_scope, p_name, p_key, p_first, p_first, r.expires_at,
        r.origin_gate, r.origin_topic, r.origin_partition, r.origin_epoch, r.origin_offset, r.origin_client,
        r.origin_attempt,
        r.payload_sha256, r.canonical_sha256, r.hash_mode, r.source_service, r.flow, r.record_time, r.document_kind,
        r.document_date
    from (select (v_row).*) r;
end
$$;
