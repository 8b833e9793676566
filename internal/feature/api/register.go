package api

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/api/register"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// attemptHeader is the alternative to attempt in the body
// (draft-ietf-httpapi-idempotency-key-header).
const attemptHeader = "Idempotency-Key"

type registerInput struct {
	Attempt string `header:"Idempotency-Key" doc:"alternative to attempt in the body"`
	RawBody []byte `contentType:"application/json"`
}

type registerOutput struct{ Body client.Verdict }

func (s *server) registerRoute() {
	handle(s, &huma.Operation{
		OperationID: "checkAndRegister", Method: http.MethodPost, Path: "/v1/check-and-register",
		Summary:     "Check a message and register it if it is new",
		Description: "Send a key and a hash, or a document. An error is never a verdict. After a timeout or 503 the outcome may be unknown: retry with the same attempt.",
	}, auth.RoleRegister, s.register, http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge,
		http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[checkSchema](s, "/v1/check-and-register")
}

func (s *server) register(ctx context.Context, in *registerInput) (*registerOutput, error) {
	q, problem := s.readRequest(ctx, in)
	if problem != nil {
		return nil, problem
	}
	if q.call.IsHeldEmptyFile() {
		return &registerOutput{Body: heldEmptyFile(&q.call)}, nil
	}
	outcome := s.call(ctx, []request{q})[0]
	if outcome.Problem != nil {
		return nil, outcome.Problem
	}
	return &registerOutput{Body: *outcome.Verdict}, nil
}

// attemptOr returns the attempt from the body or the header. If both are set, they must
// agree.
func (o *object) attemptOr(own, header string) string {
	if header == "" {
		return own
	}
	if header != own {
		header = unquoteAttempt(header)
	}
	if err := printable(header, maxAttempt); err != nil {
		o.addHeaderError(err.Error(), header)
	} else if own != "" && own != header {
		o.addHeaderError("differs from attempt in the body", header)
	}
	return header
}

// unquoteAttempt decodes the header's standard form, a Structured Field string (RFC 9651).
func unquoteAttempt(header string) string {
	if len(header) <= 2 || header[0] != '"' || header[len(header)-1] != '"' {
		return header
	}
	return strings.NewReplacer(`\\`, `\`, `\"`, `"`).Replace(header[1 : len(header)-1])
}

func (o *object) addHeaderError(message, value string) {
	at := o.at
	o.at = "header"
	o.addError(client.CodeAttempt, attemptHeader, message, excerpt(value))
	o.at = at
}

// call registers the requests and returns one result for each.
func (s *server) call(ctx context.Context, requests []request) []client.BatchResult {
	calls := make([]ledger.Request, len(requests))
	for i := range requests {
		calls[i] = requests[i].call
	}
	batch := register.Batch{Ledger: s.cfg.Ledger, Undelivered: s.cfg.Undelivered, Timeout: s.cfg.CallTimeout, Running: s.cfg.Running, OnError: func(err error) {
		s.log.ErrorContext(ctx, "A ledger request failed", "request_id", requestInfoOf(ctx).id, "error", err)
	}}
	results := make([]client.BatchResult, len(requests))
	outcomes := batch.Register(ctx, calls)
	for i := range requests {
		o := outcomes[i]
		switch {
		case o.Err != nil:
			results[i].Problem = ledgerProblem(o.Err, s.cfg.CallTimeout)
		case o.Result.Refused != "":
			results[i].Problem = refused(&requests[i], o.Result.Refused)
		default:
			results[i].Verdict = s.verdictOf(&requests[i], o.Result)
			if !o.Result.SameAttempt {
				s.cfg.Count(calls[i].TenantFlow, o.Result.Verdict, o.Result.Reason)
			}
		}
	}
	return results
}

// ledgerProblem maps a registration error to a response. A statement that timed out may still
// commit.
func ledgerProblem(err error, timeout time.Duration) *Problem {
	if errors.Is(err, ledger.ErrRejected) {
		return newProblem(client.CodeRejected, "Nothing was registered by this call.")
	}
	return newProblem(client.CodeLedgerUnavailable, "PostgreSQL failed or did not respond within "+timeout.String()+
		". The outcome is unknown: the message may have been registered. Retry with the same attempt.")
}

// behindKafka is the response until a filter confirms that the ledger is in sync with Kafka.
func behindKafka(scope topics.Scope) *Problem {
	return newProblem(client.CodeBehindKafka, scope.String()+": Kafka may also feed this scope, and no filter has confirmed yet that PostgreSQL has every committed record. "+
		"Nothing was changed. Retry with the same attempt.")
}

// refused maps the ledger's refusal code to a response.
func refused(q *request, code string) *Problem {
	switch {
	case code == client.CodeBehindKafka:
		return behindKafka(q.scope)
	case code == client.CodeAttemptReused:
		return newProblem(code, "This attempt has sent the same document with other content. Nothing was registered. Send it under a new attempt; each part of a file needs its own.")
	case kindOf(code).status == 0:
		code = client.CodeInternal
	}
	return newProblem(code, q.scope.String())
}
