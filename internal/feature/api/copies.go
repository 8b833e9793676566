package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// quickCopies is what a scan for copies may add to a quick search that is already incomplete.
const quickCopies = time.Second

// copiesQuery asks for the duplicates and dead letters that q describes. scope is the
// request's: tenant:flow, a flow or "". found is q's first page.
func copiesQuery(q *ledger.RegistrationsQuery, scope string, found *ledger.Registrations) *ledger.RecordEventsQuery {
	return &ledger.RecordEventsQuery{
		Tenants: q.Tenants, Scope: q.Scope, Flow: scope[strings.IndexByte(scope, ':')+1:], Span: q.Span, Page: q.Page,
		Key: q.Key, Prefix: q.Prefix, Pattern: q.Pattern, PayloadSHA256: q.PayloadSHA256, Found: found,
	}
}

// firstPage finds the aliases that q matches. No copy is stored under an alias.
func firstPage(ctx context.Context, ask ledger.Querier, q ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	if q.PayloadSHA256 != nil {
		return &ledger.Registrations{}, nil
	}
	q.Cursor = ""
	return ask.Registrations(ctx, &q)
}

// addCopies adds the first page of copies. If that times out, the registrations are still
// returned, and the months count as not covered.
func (s *server) addCopies(ctx context.Context, ask ledger.Querier, q *ledger.RecordEventsQuery, patient bool, page *client.RegistrationPage) error {
	if !patient {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, quickCopies)
		defer cancel()
	}
	a, err := ask.RecordEvents(ctx, q)
	if errors.Is(err, ledger.ErrTimeout) {
		page.Searched.NotCovered = monthsOf(&page.Searched)
		return nil
	} else if err != nil {
		return err
	}
	page.CopiesNext = a.Next
	for i := range a.Items {
		page.Copies = append(page.Copies, s.sightingOf(&a.Items[i]))
	}
	return nil
}

// monthsOf returns the months of a range, and those it has not covered.
func monthsOf(r *client.SearchRange) []string {
	since, until, months := time.Time(r.Since).UTC(), time.Time(r.Until), r.NotCovered
	for m := time.Date(since.Year(), since.Month(), 1, 0, 0, 0, 0, time.UTC); m.Before(until); m = m.AddDate(0, 1, 0) {
		months = append(months, m.Format("2006-01"))
	}
	slices.Sort(months)
	return slices.Compact(months)
}

// MessageInput selects the copies of a message.
type MessageInput struct {
	Text   string `query:"q" doc:"as in /v1/registrations. At most one of q, key, keyPrefix and payloadSha256"`
	Key    string `query:"key" doc:"as in /v1/registrations"`
	Prefix string `query:"keyPrefix" maxLength:"200" doc:"as in /v1/registrations"`
	SHA256 string `query:"payloadSha256" doc:"64 hex digits"`
}

// message returns the search that a listing of sightings names, and its description.
func (s *server) message(ctx context.Context, in *sightingsInput) (*ledger.RegistrationsQuery, []string, *Problem) {
	if in.GroupBy != "" {
		return nil, nil, invalidField(client.CodeQueryMalformed, "query.groupBy", "cannot be combined with q, key, keyPrefix or payloadSha256")
	}
	search := &registrationsInput{
		TenantInput: in.TenantInput, SpanInput: in.SpanInput, PageInput: in.PageInput,
		Scope: in.Scope, Text: in.Text, Key: in.Key, Prefix: in.Prefix, SHA256: in.SHA256,
	}
	q, problem := s.registrationsQuery(clientOf(ctx), search)
	if problem != nil {
		return nil, nil, problem
	}
	keys, problem := search.criteria(q)
	return q, keys, problem
}
