package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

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

type registerOutput struct{ Body Verdict }

func (s *server) registerRoute() {
	handle(s, &huma.Operation{
		OperationID: "checkAndRegister", Method: http.MethodPost, Path: "/v1/check-and-register",
		Summary:     "Was this message here before? Registers it if not",
		Description: "An error is never a verdict: ask again with the same attempt, and the answer is the same.",
	}, RoleRegister, s.register, http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge,
		http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[CheckRequest](s, "/v1/check-and-register")
}

func (s *server) register(ctx context.Context, in *registerInput) (*registerOutput, error) {
	c := clientOf(ctx)
	it, o := readItem(in.RawBody, "body")
	it.attempt = o.attemptOr(it.attempt, in.Attempt)
	q, problem := s.ask(c, it, o)
	if problem != nil {
		return nil, problem
	}
	outcome := s.call(ctx, s.cfg.CallTimeout, []question{q})[0]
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
	o.fault(CodeAttempt, attemptHeader, message, shown(value))
	o.at = at
}

// call asks the ledger, at most ledger.MaxChunk questions. What it cannot take is
// found by halving, so that it harms no neighbour.
func (s *server) call(ctx context.Context, timeout time.Duration, questions []question) []Outcome {
	calls := make([]ledger.Call, len(questions))
	for i := range questions {
		calls[i] = questions[i].call
	}
	answer, err := s.inTime(ctx, timeout, calls)
	if errors.Is(err, ledger.ErrRejected) && len(calls) > 1 {
		half := len(questions) / 2
		return append(s.call(ctx, timeout, questions[:half]), s.call(ctx, timeout, questions[half:])...)
	}
	outcomes := make([]Outcome, len(questions))
	for i := range questions {
		switch {
		case err != nil && (answer == nil || len(answer.Called) != len(calls) || !answer.Called[i].Hot): // Redis may have answered some
			outcomes[i].Problem = ledgerProblem(err, s.cfg.CallTimeout)
		case answer.Called[i].Refused != "":
			outcomes[i].Problem = refused(&questions[i], answer.Called[i].Refused)
		default:
			outcomes[i].Verdict = s.verdictOf(&questions[i], &answer.Called[i])
			if !answer.Called[i].SameAttempt {
				s.cfg.Count(calls[i].Account, answer.Called[i].Verdict)
			}
		}
	}
	return outcomes
}

// inTime asks with a limit of its own. A client that has gone away does not end it:
// the statement may be committed already, and others may be asked in it.
func (s *server) inTime(ctx context.Context, timeout time.Duration, calls []ledger.Call) (*ledger.CallAnswer, error) {
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer stop()
	answer, err := s.cfg.Ledger.Call(work, calls)
	if err == nil && len(answer.Called) != len(calls) {
		err = errAnswer
	}
	if err != nil {
		s.log.ErrorContext(ctx, "The ledger did not answer", "request_id", exchangeOf(ctx).id, "error", err)
	}
	return answer, err
}

var errAnswer = errors.New("api: the ledger answered another number of questions than was asked")

// ledgerProblem is what a caller is told where the ledger gave no verdict.
func ledgerProblem(err error, timeout time.Duration) *Problem {
	if errors.Is(err, ledger.ErrRejected) {
		return newProblem(CodeRejected, "Nothing was registered by this call.")
	}
	return newProblem(CodeLedgerUnavailable, "PostgreSQL did not answer within "+timeout.String()+
		". Nothing was registered by this call as far as is known; repeat it with the same attempt.")
}

// behindKafka is a call that gets no answer until PostgreSQL has learned again.
func behindKafka(scope topics.Scope) *Problem {
	return newProblem(CodeBehindKafka, scope.String()+": records of Kafka may feed this scope, and no filter has found yet that PostgreSQL knows all that Kafka has committed. "+
		"Nothing was changed by this call; repeat it with the same attempt.")
}

// refused is a question that the ledger will not take.
func refused(q *question, code string) *Problem {
	switch {
	case code == CodeBehindKafka:
		return behindKafka(q.scope)
	case kindOf(code).status == 0:
		code = CodeInternal
	}
	return newProblem(code, q.scope.String())
}
