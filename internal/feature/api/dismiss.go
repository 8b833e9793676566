package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
)

const (
	maxPlaces = 100
	maxReason = 1000
)

func (s *server) dismissRoute() {
	handle(s, &huma.Operation{
		OperationID: "dismiss", Method: http.MethodPost, Path: "/v1/dismiss", Middlewares: s.readsRecords(s.work.requests),
		Summary:     "Close open drifts, dead letters or gaps; nothing is sent",
		Description: "Each place gets its own audit event. The request is idempotent.",
	}, auth.RoleOperate, s.dismiss, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.DismissRequest](s, "/v1/dismiss")
	least := 1 // huma has no tag for array elements
	s.api.OpenAPI().Components.Schemas.Map()["DismissRequest"].Properties["places"].Items.MinLength = &least
}

func (s *server) dismiss(ctx context.Context, in *actionBody) (*output[client.DismissResponse], error) {
	c := clientOf(ctx)
	o := readObject(in.RawBody, "body")
	var places []string
	var expected string
	var view *review.View
	d := ledger.Dismissal{Tenants: c, Actor: actor(c), Attribute: true}
	if o.members != nil {
		o.allowOnly("places", "reason", "dryRun", "expectState", "unchangedSince")
		places, expected = o.places(), o.expectState()
		d.Reason, d.DryRun = o.reason(), o.boolean("dryRun")
		view = o.view(actions.Operator{Actor: d.Actor, Reason: d.Reason})
	}
	if p := o.problem(); p != nil {
		return nil, p
	}
	out := &output[client.DismissResponse]{client.DismissResponse{Items: make([]client.DismissResult, len(places))}}
	for i, text := range places {
		out.Body.Items[i] = s.dismissOne(ctx, d, text, expected, view)
		if !d.DryRun {
			s.countAction(ActDismiss, out.Body.Items[i].Problem)
		}
	}
	if !d.DryRun {
		s.protectDismissals(ctx)
	}

	out.Body.Action = out.Body.Items[0].Action
	for _, item := range out.Body.Items {
		if item.Action != out.Body.Action {
			out.Body.Action = ""
		}
	}
	return out, nil
}

// protectDismissals waits for their receipts, but only briefly, because a clerk dismisses many items in
// a row. The filter writes what is left, and it and doctor warn if that fails.
func (s *server) protectDismissals(ctx context.Context) {
	if s.cfg.Protect == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	s.cfg.Protect(ctx)
}

// actor is the user named by a trusted proxy, or else the client.
func actor(c *auth.Client) string {
	return cmp.Or(c.Person, c.Name)
}

// places reads 1 to maxPlaces record addresses.
func (o *object) places() []string {
	var places []string
	list, n := o.list("places", maxPlaces)
	for i, raw := range list {
		var text string
		if err := json.Unmarshal(raw, &text); err != nil || text == "" {
			o.addError(client.CodeQueryMalformed, fmt.Sprintf("places[%d]", i), "must be topic/partition/offset", nil)
		}
		places = append(places, text)
	}
	if o.code == "" && (n < 1 || n > maxPlaces) {
		o.addError(client.CodeQueryMalformed, "places", fmt.Sprintf("has %d items; must have 1 to %d", n, maxPlaces), nil)
	}
	return places
}

// reason reads the required audit reason.
func (o *object) reason() string {
	text, _ := o.text("reason")
	if err := printable(text, maxReason); (err != nil || strings.TrimSpace(text) == "") && !o.hasError("reason") {
		o.addError(client.CodeReasonMissing, "reason", "must have 1 to "+fmt.Sprint(maxReason)+" printable characters", excerpt(text))
	}
	return strings.TrimSpace(text)
}

func (s *server) dismissOne(ctx context.Context, d ledger.Dismissal, text, expected string, view *review.View) client.DismissResult {
	place, problem := parsePlace(text, "place")
	if problem != nil {
		return client.DismissResult{Place: excerpt(text), Problem: problem}
	}
	var err error
	d.Address, err = s.inspector.RawPlace(ctx, d.Tenants, place)
	if records.EndTurn(ctx); err != nil {
		return client.DismissResult{Place: excerpt(text), Problem: s.inspectProblem(ctx, err)}
	}
	err = s.refuseNewRejection(ctx, view, d)
	if problem, is := errors.AsType[*Problem](err); is {
		return client.DismissResult{Place: text, Problem: problem}
	}
	if err != nil {
		return client.DismissResult{Place: text, Problem: s.queryProblem(ctx, err)}
	}
	done, err := s.cfg.Dismiss.Dismiss(context.WithoutCancel(ctx), &d)
	if err != nil {
		return client.DismissResult{Place: text, Problem: s.queryProblem(ctx, err)}
	}
	item := client.DismissResult{Place: text, State: done.State, Action: idText(done.Action), What: done.What, Scope: done.Scope, Key: done.Key}
	// Only an open item is ever dismissed, so after any other finding nothing has changed.
	if own := done.State == ledger.ActDismissed && done.By.Actor == d.Actor && done.By.Reason == d.Reason; done.Action != 0 && !own && expected != "" && expected != done.State {
		item.State, item.Problem = "", s.actionProblem(ctx, actions.Stale(done.State, done.By))
		return item
	}
	switch done.State {
	case ledger.ActDismissed, ledger.ActOpen:
	case ledger.ActAmbiguous:
		item = client.DismissResult{Place: text, Problem: newProblem(client.CodeActionConflict, "The topic was recreated and this address is ambiguous. Use the topic ID instead of its name.")}
	case ledger.ActQueued:
		item = client.DismissResult{Place: text, Problem: newProblem(client.CodeActionConflict, "The item's release or redrive is queued and cannot be taken back.")}
	default:
		item.State, item.Problem = "", newProblem(client.CodeActionConflict, "The item was already "+done.State+" by "+cmp.Or(done.By.Actor, "observe mode")+".")
	}
	return item
}
