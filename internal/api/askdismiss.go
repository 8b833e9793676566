package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/ledger"
)

type dismissInput struct {
	RawBody []byte `contentType:"application/json"`
}

type dismissOutput struct{ Body client.DismissResponse }

const (
	maxPlaces = 100
	maxReason = 1000
)

func (s *server) dismissRoute() {
	handle(s, &huma.Operation{
		OperationID: "dismiss", Method: http.MethodPost, Path: "/v1/dismiss",
		Summary:     "Close open drifts, dead letters or gaps; nothing is sent",
		Description: "Each place is an act of its own, with an id. Doing it twice is harmless and answers the same.",
	}, auth.RoleOperate, s.dismiss, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.DismissRequest](s, "/v1/dismiss")
	least := 1 // no tag says it of the elements of a list
	s.api.OpenAPI().Components.Schemas.Map()["DismissRequest"].Properties["places"].Items.MinLength = &least
}

func (s *server) dismiss(ctx context.Context, in *dismissInput) (*dismissOutput, error) {
	c := clientOf(ctx)
	o := readObject(in.RawBody, "body")
	var places []string
	d := ledger.Dismissal{Tenants: c, Actor: actor(c)}
	if o.members != nil {
		o.known("places", "reason", "dryRun")
		places = o.places()
		d.Reason, d.DryRun = o.reason(), o.yes("dryRun")
	}
	if p := o.problem(); p != nil {
		return nil, p
	}
	out := &dismissOutput{client.DismissResponse{Items: make([]client.DismissResult, len(places))}}
	for i, text := range places {
		out.Body.Items[i] = s.dismissOne(ctx, d, text)
		if !d.DryRun {
			s.acted(ActDismiss, out.Body.Items[i].Problem)
		}
	}
	out.Body.Action = out.Body.Items[0].Action
	for _, item := range out.Body.Items {
		if item.Action != out.Body.Action {
			out.Body.Action = ""
		}
	}
	return out, nil
}

// actor is the person, where a proxy tells, or the client.
func actor(c *auth.Client) string {
	if c.Person != "" {
		return c.Person
	}
	return c.Name
}

// places are the member of that name: 1 to maxPlaces texts.
func (o *object) places() []string {
	var places []string
	list, n := o.list("places", maxPlaces)
	for i, raw := range list {
		var text string
		if err := json.Unmarshal(raw, &text); err != nil || text == "" {
			o.fault(client.CodeQueryMalformed, fmt.Sprintf("places[%d]", i), "write topic/partition/offset", nil)
		}
		places = append(places, text)
	}
	if o.code == "" && (n < 1 || n > maxPlaces) {
		o.fault(client.CodeQueryMalformed, "places", fmt.Sprintf("has %d; write 1 to %d", n, maxPlaces), nil)
	}
	return places
}

// reason is why a person acts.
func (o *object) reason() string {
	text, _ := o.text("reason")
	if err := printable(text, maxReason); (err != nil || strings.TrimSpace(text) == "") && !o.wrong("reason") {
		o.fault(client.CodeReasonMissing, "reason", "write why, in 1 to "+fmt.Sprint(maxReason)+" printable characters", shown(text))
	}
	return strings.TrimSpace(text)
}

func (s *server) dismissOne(ctx context.Context, d ledger.Dismissal, text string) client.DismissResult {
	place, problem := placeIn(text, "place")
	if problem != nil {
		return client.DismissResult{Place: shown(text), Problem: problem}
	}
	var err error
	if d.Place, err = s.inspector.RawPlace(ctx, d.Tenants, place); err != nil {
		return client.DismissResult{Place: shown(text), Problem: s.inspectProblem(ctx, err)}
	}
	done, err := s.cfg.Dismiss.Dismiss(context.WithoutCancel(ctx), &d)
	if err != nil {
		return client.DismissResult{Place: text, Problem: s.askProblem(ctx, err)}
	}
	item := client.DismissResult{Place: text, State: done.State, Action: idText(done.Action), What: done.What, Scope: done.Scope, Key: done.Key}
	switch done.State {
	case ledger.ActDismissed, ledger.ActOpen:
	case ledger.ActAmbiguous:
		item = client.DismissResult{Place: text, Problem: newProblem(client.CodeActionConflict, "Several topics have had this name and have something at this place: write the topic's id for its name.")}
	default:
		item.State, item.Problem = "", newProblem(client.CodeActionConflict, "It was "+done.State+" by another act.")
	}
	return item
}
