package processor

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Decoder is all that the filter knows of key rules and formats. internal/keys/decode implements it.
// It must be safe for concurrent use.
type Decoder interface {
	// Decode gives records of one raw topic their scope, keys and hashes, or a reason code. If a schema
	// is not available within patience, it returns a *topics.SchemaError.
	Decode(ctx context.Context, route *topics.Route, records []topics.Decoded, patience time.Duration) error
	// ChooseKeys gives a decoded record other keys if it belongs to their row, as after a change of rules.
	ChooseKeys(ctx context.Context, finder ledger.PayloadFinder, records []topics.Decoded) error

	Rules
}

// Rules answers the filter's other questions about keys.
type Rules interface {
	// ScopeRules says in which ledger scopes a raw topic's keys are. The zero route stands for any topic.
	ScopeRules(route *topics.Route) topics.ScopeRules
	// Restore completes what a recovery has read from the headers of an output.
	Restore(ctx context.Context, finder ledger.PayloadFinder, route *topics.Route, out *kgo.Record, o *topics.Output, to *ledger.RecoveredOutput) error
	// JSON returns a record's value, or the JSON form of an Avro record, for the order of Debezium's changes.
	JSON(ctx context.Context, route *topics.Route, rec *kgo.Record, patience time.Duration) ([]byte, error)
	// InputKey returns topics.Decision.InputKey.
	InputKey(rec *kgo.Record) string
}
