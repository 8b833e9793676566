-- dedup_differs for a new version of a document under its own key. It compares the version's kind with those of
-- the delivered ones. It returns:
--
--   reason    the code that a clerk sees, should the record need a review
--   expected  the delivered versions call for this one, as an order change calls for the order that it has overtaken;
--             see dedup_follows. dedup_flow_wants then treats it as a declared change, which goes to clean
--             without a review, even under on_drift: review or drop.
--
--   p_place          the document's stored row
--   p_head_kind      without such a row, the kind of the line that makes it
--   p_pending_kinds  the kinds that the chunk's earlier lines deliver, separated by spaces
--   p_undecided      nothing has become of this payload yet
create or replace function dedup_document_differs(
    p_line dedup_line, p_verdict dedup_verdict, p_place tid, p_head_kind text, p_pending_kinds text,
    p_undecided boolean
) returns dedup_difference
language plpgsql volatile
as $$
declare
    v_key      constant text := dedup_row_key(p_line, p_verdict);
    v_kind     constant text := p_line.kind;
    v_first    text := p_head_kind; -- the kind of the first copy
    v_stored   text[];              -- those of the stored deliveries after it
    may_follow boolean;
    difference dedup_difference;
begin
    difference.reason := p_verdict.reason;
    difference.expected := false;

    if p_verdict.hit > 0 then
        select d.document_kind into v_first from dedup_ledger d
        where d.ctid = p_place and d.first_seen_at = p_verdict.row_first;
    end if;

    -- Only an invoice's kind has a slash: SYNTAX/DIGEST, with a digest of the amount due. Kinds that differ only
    -- before the slash are one amount in UBL and in CII, whose hashes cannot be compared. As docalias.OtherSyntax.
    if v_kind <> v_first and substring(v_kind from '/.*') = substring(v_first from '/.*') then
        difference.reason := 'drift.other_syntax';
        return difference;
    end if;

    -- dedup_follows needs the document's whole history. Rule it out first, or each copy in a partner's loop
    -- would read all the others.
    may_follow := p_undecided and case
        when v_kind in ('original', 'blanket') then v_first = 'change'
        when v_kind = 'release' then v_first in ('change', 'blanket')
        else v_kind = 'shipment' end;

    if may_follow and v_kind = 'shipment' then -- only after another version
        may_follow := p_pending_kinds is not null or exists (
            select from dedup_last_delivery(
                p_line.scope, v_key, p_verdict.row_first, coalesce(p_verdict.matched, p_line.key)));
    elsif may_follow then -- only if none of its kind has passed
        may_follow := not exists (
            select from dedup_sighting s
            where coalesce(s.row_key, s.key) || ' ' || s.scope = v_key || ' ' || p_line.scope
              and s.reason = 'correction' and s.document_kind = v_kind
              and (s.seen_at > p_verdict.row_first or s.seen_at = p_verdict.row_first)
              and s.row_first_seen_at = p_verdict.row_first
              and not exists (select from dedup_rejected(
                  dedup_delivery(s.origin_topic, s.origin_partition, s.origin_offset, s.seen_at), s.payload_sha256)));
    end if;

    if may_follow then
        -- dedup_arrivals gives the first copy the offset -1. It is left out, because v_first has its kind.
        v_stored := array(
            select a.kind from dedup_arrivals(p_line.scope, v_key, p_verdict.row_first) a
            where a.delivered_at is not null and a."offset" >= 0
            order by a.delivered_at, a."offset");
        difference.expected := dedup_follows(v_kind, v_first || v_stored || string_to_array(p_pending_kinds, ' '));
    end if;

    return difference;
end
$$;
