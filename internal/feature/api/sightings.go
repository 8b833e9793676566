package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

type sightingsInput struct {
	TenantInput
	Scope      string `query:"scope" doc:"tenant:flow, or tenant:namespace"`
	Status     string `query:"status" enum:"SEEN,DRIFT,INVALID" doc:"only messages with this verdict"`
	State      string `query:"state" enum:"open,released,dismissed,redriven" doc:"open: only items that await review"`
	Reason     string `query:"reason" maxLength:"64" doc:"reason code"`
	GroupBy    string `query:"groupBy" enum:"key" doc:"key: list keys with at least minRepeats duplicates. Cannot be combined with status, state or reason"`
	MinRepeats int64  `query:"minRepeats" minimum:"1" doc:"requires groupBy; default 20"`
	Flow       string `query:"flow" maxLength:"40" doc:"requires groupBy: only loops on this flow"`
	Order      string `query:"order" enum:"newest,largest" doc:"requires groupBy; default newest. largest: the loops with the most duplicates, as one page"`
	MessageInput
	SpanInput
	PageInput
	ArchiveInput
}

func (s *server) sightingsRoute() {
	handle(s, &huma.Operation{
		OperationID: "sightings", Method: http.MethodGet, Path: "/v1/sightings",
		Summary:     "List duplicates, invalid messages or retry loops",
		Description: "Covers the last 30 days by default, or all time with state=open. A search by q, key, keyPrefix or payloadSha256 covers the longest window too. A part of a key finds no equal resends; their rows count them.",
	}, auth.RoleRead, s.sightings, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) sightings(ctx context.Context, in *sightingsInput) (*output[client.SightingPage], error) {
	c := clientOf(ctx)
	tenants, problem := in.tenants(c)
	if problem != nil {
		return nil, problem
	}
	scope := ""
	if in.Scope != "" {
		parsed, problem := s.scopeOf(c, in.Scope, "query.scope")
		if problem != nil {
			return nil, problem
		}
		scope = parsed.String()
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	q := &ledger.RecordEventsQuery{Tenants: tenants, Scope: scope, Page: in.page()}
	ask := s.querier(ctx, in.ArchiveInput, in.Scope)
	var covered client.SearchRange
	var delivered []ledger.RecordEvent
	if in.MessageInput != (MessageInput{}) {
		search, keys, problem := s.message(ctx, in)
		if problem != nil {
			return nil, problem
		}
		release, err := s.admitScan(ctx, search)
		if err != nil {
			return nil, err
		}
		defer release()
		found, err := firstPage(ctx, ask, *search)
		if err != nil {
			return nil, s.queryProblem(ctx, err)
		}
		q = copiesQuery(search, in.Scope, found)
		covered = searched(found.Searched, found.NotCovered)
		covered.Keys = keys

		delivery, err := s.findDelivery(ctx, ask, search, in.Text, &covered)
		if err != nil {
			return nil, s.queryProblem(ctx, err)
		}
		delivered = slices.DeleteFunc(delivery.Events, in.excludes)
	}
	if in.GroupBy != "" {
		return s.loops(ctx, in, &ledger.LoopsQuery{
			Tenants: tenants, Scope: scope, Flow: in.Flow, Span: span, Page: in.page(), MinDuplicates: in.MinRepeats, Largest: in.Order == "largest",
		})
	}
	if in.Order != "" {
		return nil, invalidField(client.CodeQueryMalformed, "query.order", "requires groupBy=key")
	}
	if in.MinRepeats != 0 {
		return nil, invalidField(client.CodeQueryMalformed, "query.minRepeats", "requires groupBy=key")
	}
	if in.Flow != "" {
		return nil, invalidField(client.CodeQueryMalformed, "query.flow", "requires groupBy=key")
	}
	if in.State == ledger.ActOpen && in.Since == "" { // match the alert, which counts open items of any age
		span.Since = time.Unix(0, 0)
	}
	q.Verdict, q.State, q.Reason, q.Span = verdictNamed(in.Status), in.State, in.Reason, span
	a, err := ask.RecordEvents(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	items := convertAll(append(delivered, a.Items...), s.sightingOf)
	s.completeIDs(in.Text, nil, items)
	out := &output[client.SightingPage]{client.SightingPage{Items: items, Next: next(a.Next), Searched: searched(a.Searched, covered.NotCovered)}}
	out.Body.Searched.Keys = covered.Keys
	out.Body.Searched.Delivery = covered.Delivery
	ask.cover(&out.Body.Searched)
	return out, nil
}

// excludes applies status, state and reason to an event that no listing has selected.
func (in *sightingsInput) excludes(x ledger.RecordEvent) bool {
	differs := func(wanted, has string) bool { return wanted != "" && wanted != has }
	return differs(in.Status, x.Verdict.String()) || differs(in.State, x.State) || differs(in.Reason, x.Reason)
}

func verdictNamed(status string) ledger.Verdict {
	for _, v := range []ledger.Verdict{ledger.Seen, ledger.Drift, ledger.Invalid} {
		if v.String() == status {
			return v
		}
	}
	return 0
}

// defaultRepeats equals the default of sightings.loop_threshold.
const defaultRepeats = 20

func (s *server) loops(ctx context.Context, in *sightingsInput, q *ledger.LoopsQuery) (*output[client.SightingPage], error) {
	if in.Status != "" || in.State != "" || in.Reason != "" {
		return nil, invalidField(client.CodeQueryMalformed, "query.groupBy", "cannot be combined with status, state or reason")
	}
	q.MinDuplicates = cmp.Or(q.MinDuplicates, defaultRepeats)
	ask := s.querier(ctx, in.ArchiveInput, in.Scope)
	a, err := ask.Loops(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &output[client.SightingPage]{client.SightingPage{Items: []client.Sighting{}, Groups: []client.RetryLoop{}, Next: next(a.Next), Searched: searched(a.Searched, nil)}}
	ask.cover(&out.Body.Searched)
	for i := range a.Items {
		l := &a.Items[i]
		loop := client.RetryLoop{
			Scope: l.Scope, Key: l.Key, Flow: l.Flow, SourceService: l.SourceService, Sender: review.SourceName(l.Sender), Repeats: l.Duplicates, Drifts: l.Drifts,
			FirstSeenAt: client.Time(l.FirstSeenAt), LastSeenAt: client.Time(l.LastSeenAt), IntervalSeconds: l.Interval().Seconds(), Open: l.Open,
			SourceName: review.SourceName(l.SourceName),
		}
		if l.Delivered != nil {
			loop.Feed = l.Delivered.Feed
			loop.Delivered = new(deliveredFileOf(l.Delivered))
		}
		out.Body.Groups = append(out.Body.Groups, loop)
	}
	return out, nil
}
