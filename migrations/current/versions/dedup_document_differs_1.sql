-- Compares a new version of a document under its own key with the delivered ones.
--
--   p_place, p_head  the document's stored row, or else the chunk's line that makes it
--   p_chunk_kinds    the kinds that the chunk's earlier lines deliver, separated by spaces
--   p_undecided      nothing has become of this payload yet
--   difference       the reason code, should it need a review
--   expected         it passes like a declared change; see dedup_follows_1
create or replace function dedup_document_differs_1(
    p_line dedup_line_2, p_verdict dedup_verdict_1, p_place tid, p_head dedup_line_2, p_chunk_kinds text, p_undecided boolean,
    out difference text, out expected boolean
)
language plpgsql volatile
as $$
declare
    v_kind  constant text := p_line.kind;
    v_first constant text := case when p_verdict.hit = 0 then p_head.kind else (
        select d.document_kind from dedup_ledger d where d.ctid = p_place and d.first_seen_at = p_verdict.row_first) end;
begin
    difference := p_verdict.reason;
    expected := false;
    if v_kind <> v_first and substring(v_kind from '/.*') = substring(v_first from '/.*') then -- as docalias.OtherSyntax
        difference := 'drift.other_syntax';
    elsif p_undecided and (v_first = 'change' and v_kind in ('original', 'blanket') or v_first in ('change', 'blanket') and v_kind = 'release' or v_kind = 'shipment') then
        if v_kind = 'shipment' and p_chunk_kinds is null and not exists ( -- spares a loop of changed copies the reading of each other
            select from dedup_last_delivery_1(p_line.scope, coalesce(p_verdict.row_key, p_line.key), p_verdict.row_first, coalesce(p_verdict.matched, p_line.key))) then
            return;
        end if;
        if v_kind <> 'shipment' and exists ( -- likewise: the expected one has passed
            select from dedup_sighting s
            where coalesce(s.row_key, s.key) || ' ' || s.scope = coalesce(p_verdict.row_key, p_line.key) || ' ' || p_line.scope and s.reason = 'correction'
              and (s.seen_at > p_verdict.row_first or s.seen_at = p_verdict.row_first) and s.row_first_seen_at = p_verdict.row_first and s.document_kind = v_kind
              and not exists (select from dedup_rejected_1(dedup_delivery_1(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at), s.payload_sha256))) then
            return;
        end if;
        expected := dedup_follows_1(v_kind, v_first || array(
            select a.kind from dedup_arrivals_1(p_line.scope, coalesce(p_verdict.row_key, p_line.key), p_verdict.row_first) a
            where a.delivered_at is not null and a."offset" >= 0 order by a.delivered_at, a."offset"
        ) || string_to_array(p_chunk_kinds, ' '));
    end if;
end
$$;
