package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/ledger"
)

// DismissRequest is the body, for the document.
type DismissRequest struct {
	Places []string `json:"places" minItems:"1" maxItems:"100" nullable:"false" doc:"topic/partition/offset of raw records, or of their copies in duplicates, dead-letter or clean, where the service reads Kafka; api:client/attempt of calls. In place of a raw topic's name its id will do"`
	Reason string   `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"partner informed"`
	DryRun bool     `json:"dryRun,omitempty" nullable:"true" doc:"the same answer, and nothing is written"`
}

// Dismissed is what became of one place.
type Dismissed struct {
	_ struct{} `additionalProperties:"true"`

	Place   string   `json:"place"`
	State   string   `json:"state,omitempty" enum:"dismissed,open" doc:"dismissed: now, or by the act that is named. open: of a dry run"`
	Action  string   `json:"action,omitempty" doc:"id of the act; the same when it is asked again"`
	What    string   `json:"what,omitempty" enum:"drift,dead_letter,gap"`
	Scope   string   `json:"scope,omitempty"`
	Key     string   `json:"key,omitempty"`
	Problem *Problem `json:"problem,omitempty"`
}

// Dismissals are parallel to the places.
type Dismissals struct {
	_ struct{} `additionalProperties:"true"`

	Action string      `json:"action,omitempty" doc:"id of the act, where all places have the same"`
	Items  []Dismissed `json:"items" nullable:"false"`
}

type dismissInput struct {
	RawBody []byte `contentType:"application/json"`
}

type dismissOutput struct{ Body Dismissals }

const (
	maxPlaces = 100
	maxReason = 1000
)

func (s *server) dismissRoute() {
	handle(s, &huma.Operation{
		OperationID: "dismiss", Method: http.MethodPost, Path: "/v1/dismiss",
		Summary:     "Close open drifts, dead letters or gaps; nothing is sent",
		Description: "Each place is an act of its own, with an id. Doing it twice is harmless and answers the same.",
	}, RoleOperate, s.dismiss, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[DismissRequest](s, "/v1/dismiss")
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
	out := &dismissOutput{Dismissals{Items: make([]Dismissed, len(places))}}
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
func actor(c *Client) string {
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
			o.fault(CodeQueryMalformed, fmt.Sprintf("places[%d]", i), "write topic/partition/offset", nil)
		}
		places = append(places, text)
	}
	if o.code == "" && (n < 1 || n > maxPlaces) {
		o.fault(CodeQueryMalformed, "places", fmt.Sprintf("has %d; write 1 to %d", n, maxPlaces), nil)
	}
	return places
}

// reason is why a person acts.
func (o *object) reason() string {
	text, _ := o.text("reason")
	if err := printable(text, maxReason); (err != nil || strings.TrimSpace(text) == "") && !o.wrong("reason") {
		o.fault(CodeReasonMissing, "reason", "write why, in 1 to "+fmt.Sprint(maxReason)+" printable characters", shown(text))
	}
	return strings.TrimSpace(text)
}

func (s *server) dismissOne(ctx context.Context, d ledger.Dismissal, text string) Dismissed {
	place, problem := s.rawPlace(ctx, clientOf(ctx), text)
	if problem != nil {
		return Dismissed{Place: shown(text), Problem: problem}
	}
	d.Place = place
	done, err := s.cfg.Dismiss.Dismiss(context.WithoutCancel(ctx), &d)
	if err != nil {
		return Dismissed{Place: text, Problem: s.askProblem(ctx, err)}
	}
	item := Dismissed{Place: text, State: done.State, Action: idText(done.Action), What: done.What, Scope: done.Scope, Key: done.Key}
	switch done.State {
	case ledger.ActDismissed, ledger.ActOpen:
	case ledger.ActAmbiguous:
		item = Dismissed{Place: text, Problem: newProblem(CodeActionConflict, "Several topics have had this name and have something at this place: write the topic's id for its name.")}
	default:
		item.State, item.Problem = "", newProblem(CodeActionConflict, "It was "+done.State+" by another act.")
	}
	return item
}
