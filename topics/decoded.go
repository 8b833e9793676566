package topics

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// Decoded is a raw record on its way to the ledger. The filter sets Record and Registration, and
// its decoder fills in the rest.
type Decoded struct {
	Record       *kgo.Record
	Registration *ledger.Registration
	Route        *Route

	Observe   bool // the flow is in observe mode
	NoPayload bool // the flow omits the payload of duplicates

	Rekeyed      bool // it has got other keys than its own
	RulesChanged bool // its flow has replaced rules

	// These are for the choice among its keys. A Placer moves those keys too.
	Previous   *ledger.Keyed // as in ledger.Keyed
	IfAnswered *ledger.Keyed // likewise
	KeyGlobs   []string      // likewise
	Placer     *Placer       // has moved its keys; may be nil
}

// SchemaError says that a record's schema is not available yet. It is no verdict.
type SchemaError struct {
	Err error

	// Retry asks for the schema again, and does not wait for the answer.
	Retry func(context.Context) error
}

func (e *SchemaError) Error() string { return e.Err.Error() }

func (e *SchemaError) Unwrap() error { return e.Err }

// ScopeRules say in which ledger scopes the keys of one raw topic are.
type ScopeRules interface {
	// LedgerScope returns the key space of an already extracted key.
	LedgerScope(s Scope, key string) string
	// HasNamespace reports whether a rule gives a key of a tenant:flow a namespace.
	HasNamespace(tenantFlow, key string) bool
	// Listed reports whether the topic says where its ID is.
	Listed() bool
}

// RecordSize returns the uncompressed size of key, value and headers.
func RecordSize(rec *kgo.Record) int64 {
	n := len(rec.Key) + len(rec.Value)
	for i := range rec.Headers {
		n += len(rec.Headers[i].Key) + len(rec.Headers[i].Value)
	}
	return int64(n)
}
