// Package decode turns a raw record into a registration, and chooses among its keys. It is the only
// way from the filter to the key rules and the readers of formats. The API, the import, explain and
// try call it too, so all give a record the same keys. README.md has the design.
package decode

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// Evaluator decodes records under the current rules. It is safe for concurrent use.
type Evaluator struct {
	Router    *topics.Router
	Input     topics.Input
	Keyer     Keyer
	Values    ValueDecoder // nil without a Schema Registry
	MaxRecord int64

	Sender  SenderReader // may be nil
	Numbers SenderReader // optional; gives the document numbers of such a record instead, as fields of a key

	Destinations topics.Destinations // for a TopicEvaluator; nil without a ledger
}

// Decode fills in the registrations of records of one raw topic, which have their origins. An INVALID
// record gets a reason code. If a schema is not available within patience, it returns a *topics.SchemaError.
func (e *Evaluator) Decode(ctx context.Context, route *topics.Route, records []topics.Decoded, patience time.Duration) error {
	d := e.decoderOf(route)
	defer d.release()
	d.patience = patience

	for i := range records {
		it := &records[i]
		if err := d.decodeRecord(ctx, it); err != nil {
			return err
		}

		if r := it.Registration; r.Reason != "" && !r.IsTombstone() { // searches find a dead letter by these
			r.Sender = e.Sender.of(e.Input, it.Record)
			r.Document.Number = e.Numbers.of(e.Input, it.Record) + d.shownID(ctx, it.Record, r.TenantFlow, !route.NamesScope())
		}
	}
	return nil
}

// JSON returns what the extractors read of a record: its value, or the JSON form of an Avro record.
func (e *Evaluator) JSON(ctx context.Context, route *topics.Route, rec *kgo.Record, patience time.Duration) ([]byte, error) {
	d := decoder{route: route, input: e.Input, keyer: e.Keyer, values: e.Values, patience: patience}
	return d.valueOf(ctx, rec)
}

// ScopeRules returns those of a raw topic. The zero route stands for any topic.
func (e *Evaluator) ScopeRules(route *topics.Route) topics.ScopeRules { return e.keyerOf(route) }

// InputKey is the function InputKey.
func (*Evaluator) InputKey(rec *kgo.Record) string { return InputKey(rec) }

// Codes lists the reason codes of the readers of formats.
func Codes() []string {
	var codes []string
	for _, c := range msgkey.Codes() {
		codes = append(codes, string(c))
	}
	return codes
}
