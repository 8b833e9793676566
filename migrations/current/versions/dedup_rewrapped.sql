-- Which declared changes differ from an earlier version only in their attachments or mail text?
--
-- Returns the lines of such rewrapped changes. They need a review, or the consumer would apply one change twice:
--
--     a change of order 1 passes, and then a second change
--     somebody mails the first change again, with the text "please find attached"
--
-- It looks at the row's first copy, the chunk, and the last 100 stored versions, so that a loop stays cheap.
create or replace function dedup_rewrapped(
    p_lines dedup_line[], p_stored dedup_row[], p_verdicts dedup_verdict[]
) returns integer[]
language plpgsql volatile
as $$
declare
    v_aliases text[];
begin
    if not exists (
        select from unnest(p_verdicts) v where v.status = 'DRIFT' and p_lines[v.line].on_drift = 'declared')
    then
        return null;
    end if;
    v_aliases := dedup_aliases(p_lines);

    return array(
        with changes as (
            -- The chunk's declared changes. bare names the document without what is around it.
            select v.line, v.head, v.hit, v.row_first, p_lines[v.line].scope, p_lines[v.line].canonical,
                   coalesce(v.row_key, p_lines[v.line].key) as key,
                   dedup_bare(p_lines[v.line].canonical, v_aliases[v.line]) collate "C" as bare
            from unnest(p_verdicts) v
            where v.status = 'DRIFT' and p_lines[v.line].on_drift = 'declared' and p_lines[v.line].kind is not null
        ), documents as (
            select distinct c.head, c.hit, c.row_first, c.scope, c.key from changes c
        ), versions (line, head, bare, canonical) as (
            -- Those changes, and as line 0 the earlier versions of their documents.
            select c.line, c.head, c.bare, c.canonical from changes c
            union all
            -- The first copy.
            select 0, d.head, dedup_bare(first.canonical, case when d.hit = 0 then v_aliases[d.head] end),
                   first.canonical
            from documents d, coalesce(p_stored[d.hit].canonical, p_lines[d.head].canonical) first (canonical)
            union all
            -- A stored first copy has its alias as a row, but only if it is a change itself.
            select 0, c.head, c.bare, p_stored[c.hit].canonical from changes c
            where case when c.head in (
                      select d.head from documents d, dedup_ledger l
                      where l.ctid = p_stored[d.hit].place and l.first_seen_at = d.row_first
                        and l.document_kind in ('change', 'cancellation', 'other'))
                  then cardinality(dedup_places(c.scope, c.bare, c.row_first, null)) > 0 end
            union all
            -- The stored corrections.
            select 0, d.head, dedup_bare(e.canonical_sha256, e.aliases), e.canonical_sha256
            from documents d, lateral (
                select s.canonical_sha256, s.aliases from dedup_sighting s
                where coalesce(s.row_key, s.key) || ' ' || s.scope = d.key || ' ' || d.scope
                  and s.reason = 'correction' and (s.seen_at > d.row_first or s.seen_at = d.row_first)
                order by s.seen_at desc, s.origin_offset desc limit 100) e
            where p_stored[d.hit].drift_count > 0
        )
        -- A change is rewrapped if the earliest version with the same bare document has another hash.
        select x.line
        from (select v.line, v.canonical <> first_value(v.canonical) over same_document as rewrapped
              from versions v window same_document as (partition by v.head, v.bare order by v.line)) x
        where x.rewrapped and x.line > 0);
end
$$;
