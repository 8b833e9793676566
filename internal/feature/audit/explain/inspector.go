package explain

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Evaluator evaluates a raw record exactly as the filter does.
type Evaluator interface {
	Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration
	Choose(ctx context.Context, previous ledger.PayloadFinder, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error)
	Value(rec *kgo.Record) []byte // as the extractors read it
	Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string)
}

// Records reads single records of the filter's topics; records.Reader does. Its errors
// are records.AbsentError, records.DeniedError, or wrap records.ErrUnavailable.
type Records interface {
	Read(ctx context.Context, p topics.RecordAddress) (*records.Record, error)
	FindPayload(ctx context.Context, sum [32]byte, arrivals []records.Arrival) (*records.Record, error)
}

// Rules resolves a key under its flow's rules. rules.Keyer implements it.
type Rules interface {
	Ask(scope topics.Scope, key string) (target rules.Asked, code string)
}

// Ledger is the part of the ledger's query interface that an Inspector needs.
type Ledger interface {
	At(ctx context.Context, q *ledger.AtQuery) (*ledger.At, error)
	History(ctx context.Context, q *ledger.HistoryQuery) (*ledger.History, error)
}

// Inspector looks a record up in Kafka and the ledger on behalf of some tenants.
// Its errors are ErrHidden, NotFoundError, ExpiredError, *ReadError, or the ledger's.
type Inspector struct {
	Ledger    Ledger
	Previous  ledger.PayloadFinder           // if nil, each record has its own keys
	Records   Records                        // nil without Kafka
	Kind      func(topic string) topics.Kind // optional
	Evaluator Evaluator
	Rules     Rules
	Flows     Flows
}

// Inspect explains the record at place. span bounds ledger scans that no index serves.
func (in *Inspector) Inspect(ctx context.Context, tenants ledger.Tenants, place ledger.RecordAddress, span ledger.Span) (*Report, error) {
	q := &inspection{tenants: tenants, target: place, span: span}
	if err := in.find(ctx, q); err != nil {
		return nil, err
	}
	if err := in.loadHistory(ctx, q); err != nil {
		return nil, err
	}
	switch {
	case q.reg == nil:
	case q.reg.Reason == topics.CodeRegistryUnavailable:
		q.Unread = "the Schema Registry is unavailable, or PostgreSQL, so its key is unknown"
	default:
		in.reevaluate(q)
	}
	in.findSource(ctx, q)
	q.raw = nil // the report must not keep a large payload alive
	return &q.Report, nil
}

// RawPlace maps an output record's address to its raw record's. Other addresses are
// returned unchanged.
func (in *Inspector) RawPlace(ctx context.Context, tenants ledger.Tenants, p ledger.RecordAddress) (ledger.RecordAddress, error) {
	if p.Topic == "" || in.topicKind(p.Topic) <= topics.KindRaw {
		return p, nil
	}
	rec, err := in.read(ctx, topics.RecordAddress{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset})
	if err != nil {
		return p, &ReadError{err}
	}
	out, err := readOutput(tenants, rec, p.Text)
	if err != nil {
		return p, err
	}
	raw := rawPlace(&out)
	raw.Text = p.Text
	return raw, nil
}

// rawPlace returns the address of an output's raw record, by topic ID if the output has one.
func rawPlace(out *topics.Output) ledger.RecordAddress {
	p := ledger.RecordAddress{Topic: out.Origin.Topic, Partition: out.Origin.Partition, Offset: out.Origin.Offset}
	if out.TopicID != (ledger.TopicID{}) {
		p.Topic = out.TopicID.String()
	}
	return p
}

// readOutput parses an output record's headers and checks access to its tenant.
func readOutput(tenants ledger.Tenants, rec *records.Record, address string) (topics.Output, error) {
	out, err := topics.ReadOutput(rec.Record)
	switch {
	case err != nil && !tenants.AllTenants(), err == nil && !maySee(tenants, out.Scope):
		return out, ErrHidden
	case err != nil:
		return out, NotFoundError(address + ": " + err.Error() + ".")
	}
	return out, nil
}

func (in *Inspector) topicKind(topic string) topics.Kind {
	if in.Kind == nil {
		return topics.KindNone
	}
	return in.Kind(topic)
}

// read does not check tenant access; its caller must.
func (in *Inspector) read(ctx context.Context, p topics.RecordAddress) (*records.Record, error) {
	if in.Records == nil {
		return nil, ErrNoKafka
	}
	return in.Records.Read(ctx, p)
}

// maySee checks access to a scope. A malformed (zero) scope requires access to all
// tenants.
func maySee(tenants ledger.Tenants, scope topics.Scope) bool {
	return tenants.AllTenants() || scope.Tenant != "" && tenants.MayTenant(scope.Tenant)
}
