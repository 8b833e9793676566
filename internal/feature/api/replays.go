package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/actions"
)

const (
	replayPlanTimeout = time.Minute
	maxReplayRate     = 1_000_000
	maxReplayRanges   = 1000
)

type replayInput struct {
	ID string `path:"id" maxLength:"64" example:"INC-88" doc:"ID of the replay"`
}

type replayActionInput struct {
	ID      string `path:"id" maxLength:"64" example:"INC-88" doc:"ID of the replay"`
	RawBody []byte `contentType:"application/json"`
}

func (s *server) replayRoutes() {
	handle(s, &huma.Operation{
		OperationID: "replays", Method: http.MethodGet, Path: "/v1/replays", Summary: "List replays",
		Description: "Replays require access to all tenants. Other clients get an empty list.",
	}, auth.RoleRead, s.replays, http.StatusUnprocessableEntity)
	handle(s, &huma.Operation{
		OperationID: "replay", Method: http.MethodGet, Path: "/v1/replays/{id}", Summary: "Get a replay's progress",
	}, auth.RoleRead, s.replay, http.StatusNotFound, http.StatusUnprocessableEntity)
	handle(s, &huma.Operation{
		OperationID: "startReplay", Method: http.MethodPost, Path: "/v1/replays", Summary: "Send what was NEW or released in a range of a raw topic again",
		Description: "A running filter executes the replay. Repeating the request resumes a cancelled or failed one.",
	}, auth.RoleOperate, s.startReplay, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGone)...)
	documentBody[client.ReplayRequest](s, "/v1/replays")
	handle(s, &huma.Operation{
		OperationID: "cancelReplay", Method: http.MethodPost, Path: "/v1/replays/{id}/cancel", Summary: "Stop a replay after its current transaction",
	}, auth.RoleOperate, s.cancelReplay, bodyFailures(http.StatusNotFound)...)
	documentBody[client.CancelRequest](s, "/v1/replays/{id}/cancel")
	handle(s, &huma.Operation{
		OperationID: "resumeReplay", Method: http.MethodPost, Path: "/v1/replays/{id}/resume", Summary: "Continue a replay where it stopped",
		Description: "A running filter executes it. A finished replay sends nothing.",
	}, auth.RoleOperate, s.resumeReplay, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGone)...)
	documentBody[client.ResumeRequest](s, "/v1/replays/{id}/resume")
}

func (s *server) replays(ctx context.Context, _ *struct{}) (out *output[client.ReplayList], err error) {
	out = &output[client.ReplayList]{client.ReplayList{Items: []client.Replay{}}}
	if s.cfg.Actions == nil || !clientOf(ctx).AllTenants() {
		return out, nil
	}
	if out.Body.Items, err = s.cfg.Actions.Replays(ctx); err != nil {
		return nil, s.actionProblem(ctx, err)
	}
	for i := range out.Body.Items {
		out.Body.Items[i].Shortfall = actions.Shortfall(&out.Body.Items[i])
	}
	return out, nil
}

// withReplay runs do for a client of all tenants, since a raw topic mixes tenants.
func (s *server) withReplay(ctx context.Context, do func() (*client.Replay, error)) (*output[*client.Replay], error) {
	if !clientOf(ctx).AllTenants() {
		return nil, newProblem(client.CodeScopeForbidden, "Replays require access to all tenants.")
	}
	if s.cfg.Actions == nil {
		return nil, noKafka()
	}
	r, err := do()
	if err != nil {
		return nil, s.actionProblem(ctx, err)
	}
	if r != nil && r.Shortfall == "" {
		r.Shortfall = actions.Shortfall(r)
	}
	return &output[*client.Replay]{r}, nil
}

func (s *server) replay(ctx context.Context, in *replayInput) (*output[*client.Replay], error) {
	return s.withReplay(ctx, func() (*client.Replay, error) { return s.cfg.Actions.Replay(ctx, in.ID) })
}

func (s *server) cancelReplay(ctx context.Context, in *replayActionInput) (*output[*client.Replay], error) {
	o := readObject(in.RawBody, "body")
	who := o.operator(clientOf(ctx))
	if p := o.problem(); p != nil {
		return nil, p
	}
	return s.withReplay(ctx, func() (*client.Replay, error) { return s.cfg.Actions.CancelReplay(ctx, in.ID, who) })
}

func (s *server) resumeReplay(ctx context.Context, in *replayActionInput) (*output[*client.Replay], error) {
	o := readObject(in.RawBody, "body")
	q := &actions.ReplayRequest{Operator: o.operator(clientOf(ctx), "rate"), ID: in.ID, Rate: o.rate(), Background: true}
	if p := o.problem(); p != nil {
		return nil, p
	}
	if _, err := s.withReplay(ctx, func() (*client.Replay, error) { return nil, s.cfg.Actions.Resume(ctx, q) }); err != nil {
		return nil, err
	}
	return s.runReplay(ctx, q)
}

func (s *server) startReplay(ctx context.Context, in *actionBody) (*output[*client.Replay], error) {
	o := readObject(in.RawBody, "body")
	q := o.replay(clientOf(ctx))
	if p := o.problem(); p != nil {
		return nil, p
	}
	return s.runReplay(ctx, q)
}

func (s *server) runReplay(ctx context.Context, q *actions.ReplayRequest) (*output[*client.Replay], error) {
	ctx, cancel := context.WithTimeoutCause(ctx, replayPlanTimeout, &actions.RefusedError{
		Code: client.CodeQueryTooWide, Detail: "The range could not be read within a minute. Narrow it, or use dedup replay.",
	})
	defer cancel()
	out, err := s.withReplay(ctx, func() (*client.Replay, error) {
		if err := s.followRules(ctx); err != nil {
			return nil, err
		}

		r, err := s.cfg.Actions.StartReplay(ctx, q)
		switch {
		case err != nil:
			return nil, err
		case q.DryRun && !r.Finished:
			return s.cfg.Actions.CountReplay(ctx, r, func(*client.Replay) {})
		}
		view := actions.View(r)
		view.Repeated = r.Finished
		if r.Finished {
			view.Shortfall, err = s.newerRecords(ctx, r, q)
		}
		return view, err
	})
	if p, _ := errors.AsType[*Problem](err); !q.DryRun {
		s.countAction(state.KindReplay, p)
	}
	return out, err
}

// newerRecords returns as a shortfall what the command refuses, because a client may only be retrying.
func (s *server) newerRecords(ctx context.Context, done *state.ReplayStatus, q *actions.ReplayRequest) (shortfall string, err error) {
	err = s.cfg.Actions.RefuseNewer(ctx, done, q, func(*client.Replay) {})
	if refusal, is := errors.AsType[*actions.RefusedError](err); is && refusal.Code == client.CodeActionConflict {
		return refusal.Detail, nil
	}
	return "", err
}

// replay reads a client.ReplayRequest. The service validates the selection.
func (o *object) replay(c *auth.Client) *actions.ReplayRequest {
	const limit = 300
	q := &actions.ReplayRequest{
		Operator: o.operator(c, "id", "topic", "since", "last", "until", "offsets", "tenant", "flow", "key", "partner", "type", "toTopic", "newId", "again", "rate"),
		ID:       o.optional("id", limit), Background: true,
		Selection: client.ReplaySelection{
			Topic: o.optional("topic", limit), Since: o.optional("since", limit), Until: o.optional("until", limit),
			Tenant: o.optional("tenant", limit), Flow: o.optional("flow", limit), Key: o.optional("key", msgkey.MaxExplicit),
			Partner: o.optional("partner", limit), Type: o.optional("type", limit),
			ToTopic: o.optional("toTopic", limit), NewID: o.boolean("newId"), Again: o.boolean("again"),
		},
	}
	if raw, given := o.given("offsets"); given {
		if _, n := o.list("offsets", 0); n > maxReplayRanges || json.Unmarshal(raw, &q.Selection.Offsets) != nil {
			o.addError(client.CodeQueryMalformed, "offsets", "must be at most 1000 strings such as 3:100-250", nil)
		}
	}
	q.Rate = o.rate()
	q.Fingerprint = actions.Fingerprint(&q.Selection)
	if last := o.optional("last", limit); last != "" {
		o.startBefore(q, last)
	}
	return q
}

// startBefore lets a replay's range start a period before now. The fingerprint has the period as it was
// typed, like a command's, so that the same request later is the same replay.
func (o *object) startBefore(q *actions.ReplayRequest, last string) {
	period, err := setting.Duration(last)
	switch {
	case err != nil:
		o.addError(client.CodeQueryMalformed, "last", "must be a period such as 90m or 30d", last)
	case q.Selection.Since != "":
		o.addError(client.CodeQueryMalformed, "last", "cannot be combined with a start time", last)
	}

	typed := q.Selection
	typed.Since = last
	q.Fingerprint = actions.Fingerprint(&typed)
	q.Selection.Since = time.Now().Add(-period).UTC().Format(time.RFC3339Nano)
}

func (o *object) rate() int {
	rate, _ := o.integer("rate")
	if rate < 0 {
		o.addError(client.CodeQueryMalformed, "rate", "must not be negative", rate)
	}
	return int(min(rate, maxReplayRate))
}
