package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// WithdrawRequest is the body of a withdrawal, for the document.
type WithdrawRequest struct {
	Scope   string `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as4" doc:"as it was registered"`
	Key     string `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" doc:"as it was registered, or canonical"`
	Attempt string `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"that was told NEW. Or the header Idempotency-Key"`
}

type withdrawInput struct {
	Attempt string `header:"Idempotency-Key" doc:"attempt, where the body has none"`
	RawBody []byte `contentType:"application/json"`
}

// Withdrawn is the row that was closed.
type Withdrawn struct {
	_ struct{} `additionalProperties:"true"`

	ID          uuid.UUID `json:"id" format:"uuid" doc:"as the verdict had it"`
	Scope       string    `json:"scope" doc:"tenant:flow"`
	Key         string    `json:"key" doc:"canonical"`
	FirstSeenAt Time      `json:"firstSeenAt"`
	ExpiresAt   Time      `json:"expiresAt" doc:"when the window would have ended"`
	RetryCount  int64     `json:"retryCount" doc:"repeats that were SEEN meanwhile: they are not made NEW"`
}

type withdrawOutput struct{ Body Withdrawn }

func (s *server) withdrawRoute() {
	handle(s, &huma.Operation{
		OperationID: "withdraw", Method: http.MethodPost, Path: "/v1/withdraw",
		Summary:     "Take back a NEW that could not be finished",
		Description: "Closes the row that this client's attempt made: the next copy is NEW. Doing it twice is harmless.",
	}, RoleRegister, s.withdraw, http.StatusBadRequest, http.StatusNotFound, http.StatusConflict,
		http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[WithdrawRequest](s, "/v1/withdraw")
}

func (s *server) withdraw(ctx context.Context, in *withdrawInput) (*withdrawOutput, error) {
	c := clientOf(ctx)
	o := readObject(in.RawBody, "body")
	it := item{}
	if o.members != nil {
		o.known("scope", "key", "attempt")
		it.scope, it.key = o.scope(), o.key()
		it.attempt = o.attemptOr(o.name("attempt", CodeAttempt, maxAttempt), in.Attempt)
		if it.attempt == "" && !o.wrong("attempt") {
			o.fault(CodeAttempt, "attempt", "is missing: whose row is it?", nil)
		}
	}
	scope, asked, problem := s.placed(c, it, o)
	if problem != nil {
		return nil, problem
	}
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.CallTimeout)
	defer stop()
	e, err := s.cfg.Withdraw.Withdraw(work, ledger.Withdrawal{
		Key: asked.Key, Client: c.Name, Attempt: it.attempt, Entry: asked.Entry, Shared: asked.Shared, Claimed: asked.Claimed,
	})
	if err != nil {
		return nil, s.withdrawProblem(ctx, scope, err)
	}
	return &withdrawOutput{Body: Withdrawn{
		ID: e.ID(s.cfg.LedgerID), Scope: scope.String(), Key: e.Key,
		FirstSeenAt: Time(e.FirstSeenAt), ExpiresAt: Time(e.ExpiresAt), RetryCount: e.RetryCount,
	}}, nil
}

func (s *server) withdrawProblem(ctx context.Context, scope topics.Scope, err error) *Problem {
	switch {
	case errors.Is(err, ledger.ErrBehind):
		return behindKafka(scope)
	case errors.Is(err, ledger.ErrNotFound):
		return newProblem(CodeNotFound, "The key has no live row.")
	case errors.Is(err, ledger.ErrNotYours):
		return newProblem(CodeNotYours, "The row of the key stays as it is.")
	}
	s.log.ErrorContext(ctx, "The ledger did not answer", "request_id", exchangeOf(ctx).id, "error", err)
	return newProblem(CodeLedgerUnavailable, "The ledger did not answer within "+s.cfg.CallTimeout.String()+
		". Whether the row was closed is not known; repeat it, it is harmless.")
}
