package ledger

import (
	"context"
	"time"
)

// Call is one question of an API client: register this message, and say whether it
// was here before. Its origin is (authenticated client, attempt); it has one key.
type Request struct {
	Registration
	// Named: the client gave the attempt itself and may send it again, when an answer
	// was lost. Without it the attempt was made for this call alone.
	Named bool
	// Entry is the rule's setting entry: "auto", "kafka", "api" or "both"; "" is "auto".
	Entry string
	// Shared: Entry is not "both", but that of another flow of the ledger scope is, so
	// that records of Kafka may feed it.
	Shared bool
	// Fresh: PostgreSQL is to answer, whatever Redis knows (D16).
	Fresh bool
	// Claimed: some flow of the ledger scope has durability: fast, so its keys are claimed
	// in Redis. Fast: this call may be told NEW by that claim.
	Claimed, Fast bool
}

// Called is the answer to one Call. Refused is CodeFedByKafka where records of
// Kafka feed the ledger scope (D1), and CodeBehindKafka where they may and a partition
// is not known to be in the ledger as far as Kafka has committed it (D9): ask again.
type RequestResult struct {
	Result
	Verdict Verdict // New, Seen or Drift; none where Refused is set
	Reason  string  // as JudgeResult gives it
	// SameAttempt: this attempt was answered before. The answer is that one, and
	// nothing was counted again.
	SameAttempt bool
	// Hot: answered by Redis. Entry is then as the fact tells it: its origin
	// has no client, and its DriftCount is 0.
	Hot bool
}

// CallAnswer is parallel to the calls.
type Response struct {
	Now    time.Time // Postgres's clock after the locks
	Called []RequestResult
}

// Caller registers calls: at most MaxChunk of them, of any scopes. Several calls of
// one key get their verdicts in order. The errors are those of a chunk.
type Caller interface {
	Call(ctx context.Context, requests []Request) (*Response, error)
}

// Withdrawal takes back what an attempt registered: the row is closed, and the
// next copy is NEW.
type Withdrawal struct {
	Key             Key // Window is not looked at
	Client, Attempt string
	Entry           string // as of Call
	Shared, Claimed bool
}

// Withdrawer closes rows of API clients by their own word. ErrNotFound: the key has
// no row; ErrNotYours: its row is of another client or attempt; ErrBehind: a record of
// Kafka may have taken the row over, of which PostgreSQL does not know (D9). Doing it
// twice is harmless.
type Withdrawer interface {
	Withdraw(ctx context.Context, w Withdrawal) (*Entry, error)
}

// The closed codes of a gate that came second (D1), and of calls that get no verdict
// until PostgreSQL has learned again what Kafka has committed (D9).
const (
	CodeFedByAPI    = "scope.fed_by_api"
	CodeFedByKafka  = "scope.fed_by_kafka"
	CodeBehindKafka = "ledger.behind_kafka"
)
