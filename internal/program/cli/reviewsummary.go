package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// lookupTime is how long a list may spend on finding items that are settled.
const lookupTime = 3 * time.Second

// summaries fills the last column of `dedup review`.
type summaries struct {
	server  *apiClient
	changes bool
	left    time.Duration
	unread  error
}

func (s *summaries) of(ctx context.Context, x *client.ReviewItem) string {
	if x.Copies > 0 {
		return feedSummary(x)
	}
	if x.AfterRejection == "" || x.Rejected != "" {
		return s.change(ctx, x)
	}
	return strings.TrimSuffix(s.change(ctx, x), ".") + ". Rejected before: " + x.AfterRejection
}

func (s *summaries) change(ctx context.Context, x *client.ReviewItem) string {
	if x.Origin.Gate != "kafka" {
		return x.Summary
	}
	if settled := s.settled(ctx, x); settled != "" || !s.changes || x.Status != "DRIFT" {
		return cmp.Or(settled, x.Summary)
	}
	d, err := s.server.Diff(ctx, url.Values{"place": {x.Place}, "original": {client.DiffAuto}})
	switch {
	case err != nil:
		s.unread = fmt.Errorf("not every change could be read: %w", err)
		return x.Summary
	case x.Reason == ledger.ReasonReverted, x.Reason == ledger.ReasonRejected, x.Reason == ledger.ReasonLate, x.Reason == ledger.ReasonAfterWindow,
		x.Reason == ledger.ReasonSameBody, x.Reason == ledger.ReasonOtherSyntax, x.Reason == ledger.ReasonSameInvoice,
		ledger.IsNeighborReason(x.Reason): // no comparison shows these
		return x.Summary + ". " + cmp.Or(d.Summary, strings.Join(d.Notes, " "))
	case x.Reason == ledger.ReasonEqualFile:
	case x.Reason != ledger.ReasonOtherDocument:
		return cmp.Or(d.Summary, strings.Join(d.Notes, " "))
	case d.BankAccount == client.BankChanged:
		return x.Summary + ". " + d.Summary
	}
	return x.Summary
}

// settled asks about the items that only their payload can settle. Without an answer, the reason's summary is still true.
func (s *summaries) settled(ctx context.Context, x *client.ReviewItem) string {
	if s.left <= 0 || x.State != client.StateOpen || x.Status != "INVALID" && x.Reason != ledger.ReasonNotComparable {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, s.left)
	defer cancel()
	began := time.Now()
	e, err := s.server.Explain(ctx, url.Values{"place": {x.Place}})
	if s.left -= time.Since(began); err != nil || e.Place == nil {
		return ""
	}
	return e.Place.Settled
}
