package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/actions"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// commitWait is how long an action waits for the filter to commit.
const commitWait = 15 * time.Second

type actionBody struct {
	RawBody []byte `contentType:"application/json"`
}

type resendOutput struct {
	Status int
	Body   client.ResendResponse
}

// bodyFailures returns the error statuses of a route with a body, and more.
func bodyFailures(more ...int) []int {
	return append(more, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
}

func (s *server) resendRoutes() {
	const description = "Each record is sent once, however often it is requested. A running filter sends it."
	handle(s, &huma.Operation{
		OperationID: "release", Method: http.MethodPost, Path: "/v1/release", Middlewares: s.readsRecords(s.work.requests), Summary: "Send held duplicates to clean, or rejected deliveries again", Description: description,
	}, auth.RoleOperate, s.release, bodyFailures()...)
	documentBody[client.ReleaseRequest](s, "/v1/release")
	handle(s, &huma.Operation{
		OperationID: "redrive", Method: http.MethodPost, Path: "/v1/redrive", Middlewares: s.readsRecords(s.work.requests), Summary: "Judge dead letters again under the current rules", Description: description,
	}, auth.RoleOperate, s.redrive, bodyFailures(http.StatusGatewayTimeout)...)
	documentBody[client.RedriveRequest](s, "/v1/redrive")
	for _, name := range []string{"ReleaseRequest", "RedriveRequest"} {
		s.api.OpenAPI().Components.Schemas.Map()[name].Properties["places"].Items.MinLength = new(1)
	}
	for _, path := range []string{"/v1/release", "/v1/redrive"} {
		responses := s.api.OpenAPI().Paths[path].Post.Responses
		responses["202"] = &huma.Response{Description: "Some records are still queued", Content: responses["200"].Content}
	}
}

// operator reads the members that all actions share, and allows the others named.
func (o *object) operator(c *auth.Client, others ...string) actions.Operator {
	o.allowOnly(append(others, "reason", "dryRun")...)
	return actions.Operator{Actor: actor(c), Reason: o.reason(), DryRun: o.boolean("dryRun")}
}

// optional reads a printable string that may be absent or empty.
func (o *object) optional(member string, limit int) string {
	text, _ := o.text(member)
	if err := printable(text, limit); text != "" && err != nil {
		o.addError(client.CodeQueryMalformed, member, err.Error(), nil)
	}
	return text
}

func (o *object) expectState() string {
	text, given := o.text("expectState")
	if given && !slices.Contains([]string{ledger.ActOpen, ledger.ActDismissed, ledger.ActReleased, ledger.ActRedriven, client.StateNone}, text) {
		o.addError(client.CodeQueryMalformed, "expectState", "must be open, dismissed, released, redriven or none", excerpt(text))
	}
	return text
}

func (s *server) release(ctx context.Context, in *actionBody) (*resendOutput, error) {
	o := readObject(in.RawBody, "body")
	q := &actions.Request{Kind: state.KindRelease, Operator: o.operator(clientOf(ctx), "places", "expectSha256", "again", "asIs", "expectState", "unchangedSince"), Places: o.places()}
	q.Again, q.ExpectState = o.boolean("again"), o.expectState()
	q.AsIs = o.boolean("asIs")
	q.Bulk = len(q.Places) > 1
	view := o.view(q.Operator)
	q.Veto = func(ctx context.Context, items []*actions.Item) error { return s.refuseChangedItems(ctx, view, items) }
	hash, given := o.text("expectSha256")
	if p := o.problem(); p != nil {
		return nil, p
	}
	q.SHA256 = strings.ToLower(hash)
	if _, p := readSHA256(q.SHA256, "body.expectSha256"); given && p != nil {
		return nil, p
	}
	return s.resend(ctx, q, "")
}

func (s *server) redrive(ctx context.Context, in *actionBody) (*resendOutput, error) {
	o := readObject(in.RawBody, "body")
	q := &actions.Request{Kind: state.KindRedrive, Operator: o.operator(clientOf(ctx), "places", "reasonCode", "tenant", "since", "until", "cursor", "writeToSource", "expectState")}
	q.WriteToSource, q.ExpectState = o.boolean("writeToSource"), o.expectState()
	open := &ledger.RecordEventsQuery{
		Verdict: ledger.Invalid, State: ledger.ActOpen, Reason: o.optional("reasonCode", 64),
		Limit: maxPlaces, Cursor: o.optional("cursor", 6000),
	}
	tenant := TenantInput{Tenant: o.optional("tenant", ledger.MaxTenantName)}
	span := SpanInput{Since: o.optional("since", 64), Until: o.optional("until", 64)}
	_, byPlace := o.given("places")
	if byPlace {
		q.Places = o.places()
	}
	if byPlace == (open.Reason != "") || byPlace && tenant.Tenant+span.Since+span.Until+open.Cursor != "" {
		o.addError(client.CodeQueryMalformed, "", "must have either places, or reasonCode with its filters", nil)
	}
	p := o.problem()
	if p == nil {
		open.Tenants, p = tenant.tenants(clientOf(ctx))
	}
	if p == nil {
		open.Span, p = span.span()
	}
	switch {
	case p != nil:
		return nil, p
	case byPlace || s.cfg.Actions == nil:
		return s.resend(ctx, q, "")
	}
	return s.redriveOpen(ctx, q, open)
}

// redriveOpen redrives one page of open dead letters, oldest first.
func (s *server) redriveOpen(ctx context.Context, q *actions.Request, open *ledger.RecordEventsQuery) (*resendOutput, error) {
	if open.Since.IsZero() {
		open.Since = time.Unix(0, 0)
	}
	if !open.Until.IsZero() && !open.Since.Before(open.Until) {
		return nil, invalidField(client.CodeQueryMalformed, "body.until", "must be after since")
	}
	places, cursor, err := s.cfg.Actions.DeadLetters(ctx, open)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	q.Places = places
	return s.resend(ctx, q, cursor)
}

// followRules lets an action that comes straight after an activation judge records by the new rules.
func (s *server) followRules(ctx context.Context) error {
	if s.cfg.FollowRules == nil {
		return nil
	}
	return s.cfg.FollowRules(ctx)
}

func noKafka() *Problem {
	return newProblem(client.CodeActionUnavailable, "This server cannot read Kafka: kafka.brokers is not set.")
}

func (s *server) resend(ctx context.Context, q *actions.Request, cursor string) (*resendOutput, error) {
	if s.cfg.Actions == nil {
		return nil, s.acted(ctx, q.Kind, q.Operator, ledger.Key{}, "", noKafka())
	}
	if err := s.followRules(ctx); err != nil {
		return nil, s.queryProblem(ctx, err)
	}

	q.Tenants, q.Wait = clientOf(ctx), commitWait
	items, err := s.cfg.Actions.Resend(ctx, q)
	if err == nil && q.Kind == state.KindRelease && !q.AsIs {
		err = s.releaseSubstitutes(ctx, q, items)
	}
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &resendOutput{Status: http.StatusOK, Body: client.ResendResponse{Items: make([]client.ResendResult, len(items)), Next: cursor}}
	for i := range items {
		it, r := &items[i], &out.Body.Items[i]
		if it.Err == nil {
			*r = resendResult(it)
		} else {
			r.Problem, r.DeliveredAt = s.actionProblem(ctx, it.Err), optional(it.DeliveredAt)
		}
		if it.Kind == state.KindRelease && (it.Err == nil || review.OnlyAlone(it.Caution)) {
			r.Caution = actions.Caution(it.Caution)
			r.CautionCode = it.Caution
		}
		r.Place = placeText(q.Places[i])
		switch {
		case q.DryRun:
		case r.State == client.StateQueued:
			out.Status = http.StatusAccepted
		case it.State == state.Failed: // the worker has audited it
			s.countAction(q.Kind, r.Problem)
		default:
			_ = s.acted(ctx, q.Kind, q.Operator, ledger.Key{Scope: it.Scope, Key: it.Key}, r.Place, r.Problem)
		}
	}
	if q.DryRun && q.Kind == state.KindRelease && !q.AsIs {
		s.checkAccounts(ctx, items, out.Body.Items)
	}
	return out, nil
}

// placeText makes a malformed place safe to store and print.
func placeText(place string) string {
	if printable(place, 300) == nil {
		return place
	}
	return excerpt(strconv.QuoteToASCII(excerpt(place)))
}

func resendResult(it *actions.Item) client.ResendResult {
	r := client.ResendResult{State: client.StateRedriven, Action: idText(it.Action), Scope: it.Scope, Key: it.Key, To: it.To.Topic, Verdict: it.Verdict, Repeated: it.Repeated}
	if it.Kind == state.KindRelease {
		r.State, r.DedupID = client.StateReleased, it.ID.String()
	}
	if it.State == state.Sent {
		r.To = topics.RecordAddress(it.To).String()
	}
	if it.State == "" {
		r.State = client.StateOpen
	} else if !it.Done() {
		r.State = client.StateQueued
	}
	return r
}

// acted counts an action and audits it if it failed with p, which it returns. A stale request was about
// a state that no longer exists, so it is no attempt at today's.
func (s *server) acted(ctx context.Context, kind string, o actions.Operator, key ledger.Key, place string, p *Problem) *Problem {
	if o.DryRun {
		return p
	}
	if s.countAction(kind, p); p == nil {
		return nil
	}
	if p.Code == client.CodeActionStale {
		return p
	}
	detail := map[string]string{"outcome": state.Failed, "code": p.Code, "error": p.Detail}
	if _, err := s.cfg.Record.Record(ctx, key, &ledger.Action{Actor: o.Actor, Kind: kind, Target: place, Reason: o.Reason, Detail: detail}); err != nil {
		s.log.ErrorContext(ctx, "Auditing a failed action failed", "request_id", requestInfoOf(ctx).id, "kind", kind, "actor", o.Actor, "error", err)
	}
	return p
}

// actionProblem maps an error of actions.Service to a response.
func (s *server) actionProblem(ctx context.Context, err error) *Problem {
	if refused, is := errors.AsType[*actions.RefusedError](err); is {
		return newProblem(refused.Code, refused.Detail)
	}
	if errors.Is(err, actions.ErrHidden) {
		return newProblem(client.CodeNotFound, hiddenDetail)
	}
	if slices.ContainsFunc([]error{ledger.ErrUnavailable, ledger.ErrDenied, ledger.ErrSchema}, func(e error) bool { return errors.Is(err, e) }) {
		return s.queryProblem(ctx, err)
	}
	return s.readProblem(ctx, clientOf(ctx), err)
}
