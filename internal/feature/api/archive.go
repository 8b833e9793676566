package api

import (
	"context"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// Archive adds archived months to the queries of one request.
type Archive interface {
	// Querier reads archived months if include is set. skipped lists those that its
	// results so far leave out.
	Querier(include bool) (q ledger.Querier, skipped func() []client.SkippedMonth)
}

// ArchiveInput holds the archive parameter.
type ArchiveInput struct {
	Archive bool `query:"archive" doc:"also search archived months; without since, all of them"`
}

// requestQuerier runs the queries of one request.
type requestQuerier struct {
	ledger.Querier
	archive bool
	skipped func() []client.SkippedMonth
	purged  func() *client.Time // call it after the query, because the purge may be running
}

func (s *server) querier(ctx context.Context, in ArchiveInput, scope string) requestQuerier {
	purged := func() *client.Time { return s.purgedUntil(ctx, scope) }
	if s.cfg.Archive == nil {
		return requestQuerier{s.cfg.Ask, false, func() []client.SkippedMonth { return nil }, purged}
	}
	q, skipped := s.cfg.Archive.Querier(in.Archive)
	return requestQuerier{q, in.Archive, skipped, purged}
}

// cover adds the archive's part to a search range.
func (q requestQuerier) cover(r *client.SearchRange) {
	r.Archive, r.SkippedMonths = q.archive, q.skipped()
	if until := q.purged(); until != nil && !time.Time(*until).Before(time.Time(r.Since)) {
		r.PurgedUntil = until
	}
}

// qualify keeps "not found" from being mistaken for "never received".
func (q requestQuerier) qualify(p *Problem) *Problem {
	if until := q.purged(); until != nil {
		p.Detail += " Entries up to " + until.String() + " may have been purged (purge_after)."
	}
	var months []string
	for _, m := range q.skipped() {
		months = append(months, m.Month+" ("+m.Reason+")")
	}
	if len(months) > 0 {
		p.Detail += " Archived months not searched: " + strings.Join(months, ", ") + "."
		if !q.archive {
			p.Detail += " Set archive=true (--archive) to include them."
		}
	}
	return p
}
