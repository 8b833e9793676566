package api

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

type withdrawInput struct {
	Attempt string `header:"Idempotency-Key" doc:"alternative to attempt in the body"`
	RawBody []byte `contentType:"application/json"`
}

type withdrawOutput struct{ Body client.Withdrawal }

func (s *server) withdrawRoute() {
	handle(s, &huma.Operation{
		OperationID: "withdraw", Method: http.MethodPost, Path: "/v1/withdraw",
		Summary:     "Withdraw a NEW that could not be processed",
		Description: "Closes the row that this client's attempt registered, so the next copy is NEW. The request is idempotent.",
	}, auth.RoleRegister, s.withdraw, http.StatusBadRequest, http.StatusNotFound, http.StatusConflict,
		http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.WithdrawRequest](s, "/v1/withdraw")
}

func (s *server) withdraw(ctx context.Context, in *withdrawInput) (*withdrawOutput, error) {
	c := clientOf(ctx)
	o := readObject(in.RawBody, "body")
	it := item{}
	if o.members != nil {
		o.allowOnly("scope", "key", "attempt")
		it.scope, it.key = o.scope(), o.key()
		it.attempt = o.attemptOr(o.name("attempt", client.CodeAttempt, maxAttempt), in.Attempt)
		if it.attempt == "" && !o.hasError("attempt") {
			o.addError(client.CodeAttempt, "attempt", "is missing: send the attempt that registered the key", nil)
		}
	}
	scope, resolved, problem := s.resolveItem(c, it, o)
	if problem != nil {
		return nil, problem
	}
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.CallTimeout)
	defer stop()
	w := ledger.Withdrawal{Key: resolved.Key, Client: c.Name, Attempt: it.attempt, AllowedIngress: resolved.Entry, Shared: resolved.Shared, Reserved: resolved.Claimed}
	e, err := s.cfg.Withdraw.Withdraw(work, w)
	for _, other := range s.documentScopes(scope, w.Key.Key) {
		if errors.Is(err, ledger.ErrNotFound) {
			w.Key.Scope = other
			w.Shared = true
			w.Reserved = false
			e, err = s.cfg.Withdraw.Withdraw(work, w)
		}
	}
	if err != nil {
		return nil, s.withdrawProblem(ctx, scope, err)
	}
	return &withdrawOutput{Body: client.Withdrawal{
		ID: e.ID(s.cfg.LedgerID), Scope: scope.String(), Key: e.Key,
		FirstSeenAt: client.Time(e.FirstSeenAt), ExpiresAt: client.Time(e.ExpiresAt), RetryCount: e.RetryCount,
	}}, nil
}

func (s *server) withdrawProblem(ctx context.Context, scope topics.Scope, err error) *Problem {
	switch {
	case errors.Is(err, ledger.ErrBehind):
		return behindKafka(scope)
	case errors.Is(err, ledger.ErrStaleCache):
		return newProblem(client.CodeLedgerUnavailable, "The row is closed, but Redis could not be updated and may still answer SEEN. Retry until the request succeeds.")
	case errors.Is(err, ledger.ErrNotFound):
		return newProblem(client.CodeNotFound, "The key has no live row.")
	case errors.Is(err, ledger.ErrNotYours):
		return newProblem(client.CodeNotYours, "The registration is unchanged.")
	}
	s.log.ErrorContext(ctx, "A ledger request failed", "request_id", requestInfoOf(ctx).id, "error", err)
	return newProblem(client.CodeLedgerUnavailable, "The ledger failed or did not respond within "+s.cfg.CallTimeout.String()+
		". The outcome is unknown: the key may have been withdrawn. It is safe to retry.")
}

// documentScopes returns where else the preset may have put a document: in the tenant's shared
// scope, or as a version of a row that another channel made before the hub moved to the preset.
func (s *server) documentScopes(scope topics.Scope, key string) (all []string) {
	preset := s.cfg.Flows.Set.Preset()
	if !preset.Hub || !slices.Contains(preset.Channels, scope.Flow) {
		return nil
	}
	if row, shared := s.sharedUnnumbered(scope, key); ledger.IsDocumentKey(key) || shared && row.Key == key {
		all = []string{ledger.SharedScope(scope.String()), ledger.ObservedScope(scope.String())}
	}
	if len(rules.NewKeyer(s.cfg.Flows.Set).EarlierRules()) > 0 {
		for _, channel := range preset.Channels {
			all = append(all, scope.Tenant+":"+channel)
		}
	}
	return all
}

// sharedUnnumbered is rules.Flow.SharedUnnumbered for a scope.
func (s *server) sharedUnnumbered(scope topics.Scope, key string) (ledger.Key, bool) {
	if flow, known := s.cfg.Flows.Set.Flow(scope.String()); known {
		return flow.SharedUnnumbered(key)
	}
	return ledger.Key{}, false
}
