package ledger

import (
	"context"
	"time"
)

// Request is an API client's registration of one key. Its origin is the authenticated
// client and the attempt ID.
type Request struct {
	Registration
	// Named means that the client chose the attempt ID and may retry with it. Otherwise the ID
	// was generated for this request.
	Named bool
	// AllowedIngress is the rule's ingress setting: "auto" (also ""), "kafka", "api" or "both".
	AllowedIngress string
	// Shared means that another flow of the ledger scope has entry: both, so Kafka may feed it.
	Shared bool
	// ByDocument means that the filter's decoder made the Registration. The request can then be a
	// correction, and may write to a ledger scope of either ingress. It needs Shared.
	ByDocument bool
	// Fresh bypasses the cache.
	Fresh bool
	// Reserved means that a flow of the ledger scope has durability: fast, so its keys are
	// reserved in Redis. Fast lets that reservation answer NEW.
	Reserved, Fast bool
	// LockWait is as in Chunk, and must be equal in all requests of a call. A Batcher does not
	// combine such a call with others.
	LockWait time.Duration
}

// RequestResult is the result of one Request. Refused is CodeFedByKafka if Kafka feeds the
// scope, or the retryable CodeBehindKafka if PostgreSQL may be missing committed records.
type RequestResult struct {
	Result
	Verdict Verdict // New, Seen or Drift; none where Refused is set
	Reason  string  // as JudgeResult gives it
	// SameAttempt marks the replayed result of an earlier attempt. Nothing was counted again.
	SameAttempt bool
	// Hot marks a result from Redis. Its Entry has no client and a DriftCount of 0.
	Hot bool
	// Sole is as in CacheEntry. It is determined only for named attempts.
	Sole bool
}

// Response holds one result per request, in order.
type Response struct {
	Now     time.Time // PostgreSQL's clock after the locks
	Results []RequestResult
}

// Caller registers up to MaxChunk requests of any scopes. Requests for one key are decided
// in order. Errors are as for Registrar.
type Caller interface {
	RegisterRequests(ctx context.Context, requests []Request) (*Response, error)
}

// Withdrawal undoes an attempt's registration: the row is closed and the next copy is NEW.
type Withdrawal struct {
	Key              Key // Window is ignored
	Client, Attempt  string
	AllowedIngress   string // see Request
	Shared, Reserved bool
}

// Withdrawer closes a row at its client's request, idempotently. It returns ErrNotFound if
// there is no row, ErrNotYours if another client or attempt owns it, and ErrBehind if
// PostgreSQL may have missed a takeover by a Kafka record.
type Withdrawer interface {
	Withdraw(ctx context.Context, w Withdrawal) (*Entry, error)
}

// Reason codes for a scope that belongs to the other ingress, and for requests refused
// until PostgreSQL has recovered what Kafka committed.
const (
	CodeFedByAPI    = "scope.fed_by_api"
	CodeFedByKafka  = "scope.fed_by_kafka"
	CodeBehindKafka = "ledger.behind_kafka"
)

// CodeAttemptReused refuses a document that its attempt has sent before with other content.
const CodeAttemptReused = "attempt.reused"

// CodeOutputRejected is the reason code of a record that its output topic refused.
const CodeOutputRejected = "output.rejected"
