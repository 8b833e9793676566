-- Kept for releases 0.4.0 and 0.5.0: dedup_learn_7 without documents under their own keys.
create or replace function dedup_learn_6(
    p_topic uuid, p_partition integer, p_claim uuid, p_seq bigint,
    p_known_seq bigint, p_known_d_epoch integer, p_known_d_offset bigint,
    p_to_epoch integer, p_to_offset bigint, p_outputs text, p_keep integer, p_scopes text[],
    l_status text[], l_epoch integer[], l_offset bigint[], l_account text[],
    l_scope text[], l_h bigint[], l_key text[], l_reason text[], l_bytes bigint[],
    l_payload bytea[], l_source text[], l_first timestamptz[], l_expires timestamptz[],
    l_matched text[], l_mode text[], l_canonical bytea[], l_time timestamptz[], k_line integer[], k_h bigint[],
    k_key text[],
    g_from_epoch integer[], g_from_offset bigint[], g_to_epoch integer[], g_to_offset bigint[], l_end timestamptz[],
    l_observed boolean[],
    out seq bigint, out d_epoch integer, out d_offset bigint
)
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    select * into seq, d_epoch, d_offset from dedup_learn_7(
        p_topic, p_partition, p_claim, p_seq, p_known_seq, p_known_d_epoch, p_known_d_offset, p_to_epoch, p_to_offset,
        p_outputs, p_keep, p_scopes, l_status, l_epoch, l_offset, l_account, l_scope, l_h, l_key, l_reason, l_bytes,
        l_payload, l_source, l_first, l_expires, l_matched, l_mode, l_canonical, l_time, k_line, k_h, k_key,
        g_from_epoch, g_from_offset, g_to_epoch, g_to_offset, l_end, l_observed, null);
end
$$;
