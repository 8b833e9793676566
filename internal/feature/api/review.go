package api

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Reviews is the ledger's side of the review queue and the partner report.
type Reviews interface {
	Items(context.Context, *review.ItemsQuery) (*ledger.RecordEvents, error)
	Counts(ctx context.Context, f *review.Filter, groups bool) (*review.Counts, error)
	Dismiss(context.Context, *review.Dismissal) (*review.Dismissed, error)
	Substitute(context.Context, ledger.Tenants, *ledger.RecordAddress) (review.Substitute, error)
	Partners(context.Context, *review.PartnersQuery) (*review.Partners, error)
	Names(context.Context, ledger.Tenants) (*review.Names, error)

	Now(context.Context) (time.Time, error)
	MissedOfMessages(context.Context, *review.View, []review.Message) ([]*review.Decision, error)
	MissedOfFeed(context.Context, *review.View, *review.Answer) (*review.Decision, error)
	Revisions(context.Context, []ledger.RecordEvent) ([]int64, error)
}

// PartnerInput selects the messages of tenants, a flow and a partner.
type PartnerInput struct {
	TenantInput
	Flow    string `query:"flow" maxLength:"40" doc:"only this flow, without its tenant"`
	Partner string `query:"partner" maxLength:"200" example:"4098765000014:14" doc:"a key's sender field, a file's sender, or flow/NAME"`
	SpanInput
}

// ReviewInput selects review items.
type ReviewInput struct {
	PartnerInput
	Status  string `query:"status" enum:"DRIFT,INVALID" doc:"only items with this verdict; default: both"`
	Reason  string `query:"reason" maxLength:"2000" doc:"a reason code, or changed for a DRIFT without one; or several, with commas"`
	Key     string `query:"key" maxLength:"200" doc:"only the copies with this key, or with this ID of a producer"`
	Feed    string `query:"feed" pattern:"^[0-9a-f]{16}$" doc:"only this feed's equal or empty files"`
	Type    string `query:"type" maxLength:"200" doc:"only the items whose key names this type, such as INVOIC; as in the header dedup-type"`
	Section string `query:"section" enum:"changes,others,feeds" doc:"only changed copies, only the equal or empty files of feeds, or only the others"`

	Blocking string `query:"blocking" pattern:"^[A-Za-z0-9._-]{1,249}$" doc:"only the items of wrong keys for which this raw topic waits"`
}

type reviewInput struct {
	ReviewInput
	Order string `query:"order" enum:"oldest,newest" default:"oldest" doc:"which come first"`
	PageInput
}

type reviewCountsInput struct {
	ReviewInput
	Groups bool `query:"groups" doc:"also count by partner and by reason, with advice"`
}

func (s *server) reviewRoutes() {
	handle(s, &huma.Operation{
		OperationID: "review", Method: http.MethodGet, Path: "/v1/review", Summary: "List open drifts and dead letters with partner and document",
	}, auth.RoleRead, s.review, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "reviewCounts", Method: http.MethodGet, Path: "/v1/review/counts", Summary: "Count open items, by partner and by reason",
	}, auth.RoleRead, s.reviewCounts, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	s.dismissMatchingRoute()
	s.changedAccountsRoute()
	s.timeRoute()
	s.feedRoutes()
}

func (in *PartnerInput) filter(c *auth.Client) (f review.Filter, problem *Problem) {
	f = review.Filter{Flow: in.Flow, Partner: review.TypedPartner(in.Partner)}
	if f.Tenants, problem = in.tenants(c); problem == nil {
		f.Span, problem = in.span()
	}
	return f, problem
}

func (s *server) reviewFilter(in *ReviewInput, c *auth.Client) (review.Filter, *Problem) {
	if in.Key != "" && strings.Trim(in.Key, " \t\r\n") == "" {
		return review.Filter{}, invalidField(rules.KeyEmpty, "query.key", "must not be blank")
	}
	if s.cfg.Flows.Set.IsUnnumberedType(in.Type, c.Tenants) { // it would select none of that type's items
		why := "names a type without a number, which its items do not store; select them by partner or key"
		return review.Filter{}, invalidField(client.CodeQueryMalformed, "query.type", why)
	}

	f, problem := in.PartnerInput.filter(c)
	f.Verdict, f.Reason = verdictNamed(in.Status), in.Reason
	f.Key = in.Key
	f.OwnID = s.ownIDExpressions(in.Key)
	f.Feed = in.Feed
	f.Type = in.Type
	f.Section = in.Section
	f.Blocking = in.Blocking
	return f, problem
}

func (s *server) review(ctx context.Context, in *reviewInput) (*output[client.ReviewPage], error) {
	f, problem := s.reviewFilter(&in.ReviewInput, clientOf(ctx))
	if problem != nil {
		return nil, problem
	}

	page, _, err := s.openItems(ctx, &review.ItemsQuery{Filter: f, Page: in.page(), Newest: in.Order == "newest"})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return page, nil
}

// openItems returns a page of the queue with its revisions, and the events of its items.
func (s *server) openItems(ctx context.Context, q *review.ItemsQuery) (*output[client.ReviewPage], *ledger.RecordEvents, error) {
	events, err := s.cfg.Console.Reviews.Items(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	revisions, err := s.cfg.Console.Reviews.Revisions(ctx, events.Items)
	if err != nil {
		return nil, nil, err
	}

	page := s.itemsPage(events)
	for i, revision := range revisions {
		page.Body.Items[i].Revision = revision
	}
	return page, events, nil
}

func (s *server) reviewPage(ctx context.Context, q *review.ItemsQuery) (*output[client.ReviewPage], error) {
	a, err := s.cfg.Console.Reviews.Items(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return s.itemsPage(a), nil
}

func (s *server) itemsPage(a *ledger.RecordEvents) *output[client.ReviewPage] {
	page := client.ReviewPage{Items: make([]client.ReviewItem, len(a.Items)), Next: next(a.Next)}
	missing := s.missingIDs(a.Items...)
	for i := range a.Items {
		x := &a.Items[i]
		page.Items[i] = client.ReviewItem{Sighting: s.sightingOf(x), Partner: review.PartnerOf(x), Document: review.DocumentOf(x), Summary: cmp.Or(missing[i], s.summaryOf(x))}
	}
	return &output[client.ReviewPage]{page}
}

func (s *server) summaryOf(x *ledger.RecordEvent) string {
	if intake := s.bypassedIntake(x); intake != "" {
		return "A batch, held whole: write batches to " + intake
	}

	switch {
	case x.Rejection != nil:
		return "Rejected by " + x.Rejection.By.Actor + ": " + x.Rejected
	case x.OtherSender != "":
		return "Equals a file of another sender, " + review.SourceName(x.OtherSender)
	case x.Verdict == ledger.Seen && x.Reason != ledger.ReasonFeedRepeats:
		return "Resend with the same content"
	case x.Reason == ledger.ReasonRejected && x.Repeats == nil:
		return "A changed copy, and the receiver has rejected every other version"
	case review.IsWholeBatch(x):
		return "A batch, held whole. " + review.Summary(x)
	}
	return review.Summary(x)
}

func (s *server) reviewCounts(ctx context.Context, in *reviewCountsInput) (*output[client.ReviewCounts], error) {
	f, problem := s.reviewFilter(&in.ReviewInput, clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	c, err := s.cfg.Console.Reviews.Counts(ctx, &f, in.Groups)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	var forbidden int64
	if in.Groups { // the preview of a dismissal
		f.Until = c.Until
		if forbidden, err = s.countForbidden(ctx, f); err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}
	return &output[client.ReviewCounts]{client.ReviewCounts{
		Drifts: c.Drifts, DeadLetters: c.DeadLetters, Gaps: c.Gaps, Capped: c.Capped, Until: client.Time(c.Until), Forbidden: forbidden,
		Feeds: c.Feeds, FeedItems: c.FeedItems,
		PartnerCount: c.PartnerCount, Partners: groupsOf(c.Partners), Reasons: groupsOf(c.Reasons),
	}}, nil
}

func groupsOf(groups []review.Group) (all []client.ReviewGroup) {
	for _, g := range groups {
		a := review.AdviseOnGroup(&g)
		all = append(all, client.ReviewGroup{Tenant: g.Tenant, Partner: g.Partner, Reason: g.Reason, Count: g.Count, Summary: a.Summary, Advice: a.Action})
	}
	return all
}
