package api

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"
	"github.com/sethvargo/go-retry"

	"dedupledger/client"
	"dedupledger/internal/base/wait"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
)

func (s *server) rejectRoute() {
	handle(s, &huma.Operation{
		OperationID: "reject", Method: http.MethodPost, Path: "/v1/reject", Summary: "Take back a delivery that the consumer did not process",
		Description: "The delivery gets a review item, from which a release sends it again. The next copy of that version is delivered once, or goes to review. The document keeps its history. Repeating the request changes nothing.",
	}, auth.RoleReject, s.reject, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGone)...)
	documentBody[client.RejectRequest](s, "/v1/reject")
}

func (s *server) reject(ctx context.Context, in *actionBody) (*output[client.RejectResponse], error) {
	o := readObject(in.RawBody, "body")
	who := o.operator(clientOf(ctx), "scope", "key", "id", "replayId", "place", "sha256", "fileName", "tenant", "unchangedSince")
	view := o.view(who)
	r, problem := s.readRejection(ctx, o, who)
	if problem != nil {
		return nil, problem
	}
	// A disconnect must not separate the rejection from its tombstone.
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), commitWait+s.cfg.CallTimeout)
	defer stop()
	done, err := onceCommitted(work, func(ctx context.Context) (*state.RejectionResult, error) {
		if err := s.refuseChangedDelivery(ctx, view, *r); err != nil {
			return nil, err
		}
		return s.cfg.Reject(ctx, r)
	})
	if problem = s.rejectProblem(ctx, err); !r.DryRun {
		s.countAction(state.KindReject, problem)
	}
	if problem != nil {
		return nil, problem
	}
	out := &output[client.RejectResponse]{client.RejectResponse{
		State: client.StateRejected, Repeated: done.Repeated, Action: idText(done.Action), ID: done.ID.String(), Place: done.Address,
		Scope: done.Row.Scope, Key: done.Row.Key, Item: done.Item, ItemState: done.ItemState,
	}}
	if done.Action == 0 {
		out.Body.State = client.StateOpen
	}
	if !r.DryRun && s.cfg.Protect != nil {
		out.Body.Warning = s.cfg.Protect(ctx)
	}
	return out, nil
}

// refuseChangedDelivery finds the delivery's row by a dry run, and returns a *Problem if it has changed since the view.
func (s *server) refuseChangedDelivery(ctx context.Context, v *review.View, r state.Rejection) error {
	if v.At.IsZero() {
		return nil
	}

	r.DryRun = true
	found, err := s.cfg.Reject(ctx, &r)
	if err != nil {
		return err
	}
	return s.refuseChangedMessage(ctx, v, review.Message{Scope: found.Row.Scope, RowKey: found.Row.Key})
}

// onceCommitted repeats an action while the filter has yet to store that it has committed the record.
func onceCommitted[T any](ctx context.Context, act func(context.Context) (T, error)) (T, error) {
	return retry.DoValue(ctx, wait.AtMost(commitWait, retry.NewConstant(200*time.Millisecond)), func(ctx context.Context) (T, error) {
		done, err := act(ctx)
		if errors.Is(err, ledger.ErrUncommitted) {
			err = retry.RetryableError(err)
		}
		return done, err
	})
}

func (s *server) readRejection(ctx context.Context, o *object, who actions.Operator) (*state.Rejection, *Problem) {
	c := clientOf(ctx)
	r := &state.Rejection{Actor: who.Actor, Reason: who.Reason, DryRun: who.DryRun, Key: o.optional("key", msgkey.MaxKey), ReplayID: o.optional("replayId", 200)}
	scope, id, place := o.optional("scope", 81), o.optional("id", 36), o.optional("place", 300)
	hash := o.optional("sha256", 64)
	name := o.optional("fileName", 300)
	tenant := o.optional("tenant", ledger.MaxTenantName)
	switch r.ID, _ = uuid.Parse(id); {
	case o.problem() != nil:
		return nil, o.problem()
	case hash+name+tenant != "" && place+scope+r.Key+id+r.ReplayID != "":
		return nil, invalidField(client.CodeQueryMalformed, "body", "sha256, fileName and tenant cannot be combined with scope, key, id, replayId or place")
	case hash != "":
		return r, identifyFile(c, hash, name, tenant, r)
	case place != "" && scope+r.Key+id+r.ReplayID != "":
		return nil, invalidField(client.CodeQueryMalformed, "body.place", "cannot be combined with scope, key, id or replayId")
	case place != "":
		return r, s.identify(ctx, place, r)
	case scope == "" || r.Key == "" || r.ID == uuid.Nil || uuid.Validate(id) != nil:
		return nil, invalidField(client.CodeQueryMalformed, "body", "needs place, sha256, or the clean record's dedup-scope, dedup-key and dedup-id (a UUID) as scope, key and id")
	}
	named, problem := s.scopeOf(c, scope, "body.scope")
	r.Tenant = named.Tenant
	return r, problem
}

var idInName = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)

func identifyFile(c *auth.Client, hash, name, tenant string, r *state.Rejection) *Problem {
	sum, problem := readSHA256(strings.ToLower(hash), "body.sha256")
	if problem != nil {
		return problem
	}
	r.File = new([32]byte(sum[:]))
	r.ID, _ = uuid.Parse(idInName.FindString(name)) // the name need not have one
	r.Tenants, problem = (&TenantInput{Tenant: tenant}).tenants(c)
	return problem
}

func severalDeliveries(places []string) *Problem {
	const mostNamed = 5
	detail := "Several deliveries have this content. Name the file after its dedup-id, choose a tenant, or reject it by its address."
	if len(places) > 0 {
		detail += " The newest are " + strings.Join(places[:min(len(places), mostNamed)], ", ") + "."
	}
	return newProblem(client.CodeActionConflict, detail)
}

func (s *server) identify(ctx context.Context, place string, r *state.Rejection) *Problem {
	at, problem := parsePlace(place, "body.place")
	if problem != nil {
		return problem
	}
	if at.Topic == "" {
		return newProblem(client.CodeActionConflict, "An API request has no clean record. Its client gives it back with POST /v1/withdraw.")
	}
	defer records.EndTurn(ctx)
	if err := s.inspector.Identify(ctx, clientOf(ctx), at, r); err != nil {
		return s.inspectProblem(ctx, err)
	}
	return nil
}

func (s *server) rejectProblem(ctx context.Context, err error) *Problem {
	if problem, is := errors.AsType[*Problem](err); is {
		return problem
	}
	if several, is := errors.AsType[*state.SeveralDeliveriesError](err); is {
		return severalDeliveries(several.Addresses)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, state.ErrNoSuchFile):
		return newProblem(client.CodeNotFound, "No delivery of your tenants has this content. Use the file exactly as the consumer got it; a batch is delivered as single documents.")
	case errors.Is(err, ledger.ErrNotFound):
		return newProblem(client.CodeNotFound, "The ledger knows no record of this key that went to clean. To take back a registration through the API, use POST /v1/withdraw.")
	case errors.Is(err, state.ErrNotDelivered):
		return newProblem(client.CodeActionConflict, "This record was not delivered, or only as an observed resend. Reject the delivered copy, which dedup search shows.")
	case errors.Is(err, state.ErrWindowEnded):
		return newProblem(client.CodeActionConflict, "The key's window has ended, so this delivery holds no copy back.")
	case errors.Is(err, ledger.ErrUncommitted):
		return newProblem(client.CodeActionConflict, "The record has not reached clean yet. Retry when the filter has caught up.")
	case errors.Is(err, ledger.ErrBehind):
		return newProblem(client.CodeBehindKafka, "PostgreSQL was restarted or restored, and may lack this delivery. Retry when the filter has recovered.")
	}
	s.log.ErrorContext(ctx, "A ledger request failed", "request_id", requestInfoOf(ctx).id, "error", err)
	return newProblem(client.CodeLedgerUnavailable, "PostgreSQL or Redis failed, so the next copy may still be held. Repeat the request until it succeeds.")
}
