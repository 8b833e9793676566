package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/register"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// attemptHeader names the delivery where the body does not
// (draft-ietf-httpapi-idempotency-key-header).
const attemptHeader = "Idempotency-Key"

type registerInput struct {
	Attempt string `header:"Idempotency-Key" doc:"attempt, where the body has none"`
	RawBody []byte `contentType:"application/json"`
}

type registerOutput struct{ Body client.Verdict }

func (s *server) registerRoute() {
	handle(s, &huma.Operation{
		OperationID: "checkAndRegister", Method: http.MethodPost, Path: "/v1/check-and-register",
		Summary:     "Was this message here before? Registers it if not",
		Description: "An error is never a verdict: ask again with the same attempt, and the answer is the same.",
	}, auth.RoleRegister, s.register, http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge,
		http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.CheckRequest](s, "/v1/check-and-register")
}

func (s *server) register(ctx context.Context, in *registerInput) (*registerOutput, error) {
	c := clientOf(ctx)
	it, o := readItem(in.RawBody, "body")
	it.attempt = o.attemptOr(it.attempt, in.Attempt)
	q, problem := s.ask(c, it, o)
	if problem != nil {
		return nil, problem
	}
	outcome := s.call(ctx, []question{q})[0]
	if outcome.Problem != nil {
		return nil, outcome.Problem
	}
	return &registerOutput{Body: *outcome.Verdict}, nil
}

// attemptOr is the attempt of the body, or else that of the header. Two that differ are
// a fault: one of them was not meant.
func (o *object) attemptOr(own, header string) string {
	if header == "" {
		return own
	}
	if err := printable(header, maxAttempt); err != nil {
		o.headerFault(err.Error(), header)
	} else if own != "" && own != header {
		o.headerFault("differs from attempt in the body", header)
	}
	return header
}

func (o *object) headerFault(message, value string) {
	at := o.at
	o.at = "header"
	o.fault(client.CodeAttempt, attemptHeader, message, shown(value))
	o.at = at
}

// call registers the requests and returns one result for each.
func (s *server) call(ctx context.Context, questions []question) []client.BatchResult {
	calls := make([]ledger.Call, len(questions))
	for i := range questions {
		calls[i] = questions[i].call
	}
	batch := register.Batch{Ledger: s.cfg.Ledger, Timeout: s.cfg.CallTimeout, OnError: func(err error) {
		s.log.ErrorContext(ctx, "The ledger did not answer", "request_id", exchangeOf(ctx).id, "error", err)
	}}
	results := make([]client.BatchResult, len(questions))
	for i, o := range batch.Register(ctx, calls) {
		switch {
		case o.Err != nil:
			results[i].Problem = ledgerProblem(o.Err, s.cfg.CallTimeout)
		case o.Result.Refused != "":
			results[i].Problem = refused(&questions[i], o.Result.Refused)
		default:
			results[i].Verdict = s.verdictOf(&questions[i], o.Result)
			if !o.Result.SameAttempt {
				s.cfg.Count(calls[i].Account, o.Result.Verdict)
			}
		}
	}
	return results
}

// ledgerProblem is what a caller is told where the ledger gave no verdict.
func ledgerProblem(err error, timeout time.Duration) *Problem {
	if errors.Is(err, ledger.ErrRejected) {
		return newProblem(client.CodeRejected, "Nothing was registered by this call.")
	}
	return newProblem(client.CodeLedgerUnavailable, "PostgreSQL did not answer within "+timeout.String()+
		". Nothing was registered by this call as far as is known; repeat it with the same attempt.")
}

// behindKafka is a call that gets no answer until PostgreSQL has learned again.
func behindKafka(scope topics.Scope) *Problem {
	return newProblem(client.CodeBehindKafka, scope.String()+": records of Kafka may feed this scope, and no filter has found yet that PostgreSQL knows all that Kafka has committed. "+
		"Nothing was changed by this call; repeat it with the same attempt.")
}

// refused is a question that the ledger will not take.
func refused(q *question, code string) *Problem {
	switch {
	case code == client.CodeBehindKafka:
		return behindKafka(q.scope)
	case kindOf(code).status == 0:
		code = client.CodeInternal
	}
	return newProblem(code, q.scope.String())
}
