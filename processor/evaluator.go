package processor

import (
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Evaluator decodes and judges a record as the filter would under the current
// rules, without registering it. It backs `dedup explain` and `dedup try`.
type Evaluator struct {
	Router    *topics.Router
	Input     topics.Input
	Keyer     topics.Keyer
	Values    ValueDecoder // nil without a Schema Registry
	MaxRecord int64

	Destinations Destinations // nil without a ledger
}

// TopicEvaluator evaluates the records of one raw topic. It is not safe for concurrent use.
type TopicEvaluator struct {
	decoder decoder
	route   *topics.Route
	placer  *placer // may be nil
}

// Topic returns an evaluator for many records of one raw topic.
func (a *Evaluator) Topic(topic string) *TopicEvaluator {
	route, err := a.Router.Route(topic)
	if err != nil {
		route = &topics.Route{Raw: topic}
	}

	d := decoder{input: a.Input, keyer: a.Keyer, values: valuesOf(a.Values, topic, true), maxRecord: a.MaxRecord}
	d.selectTopic(topic, route.Fixed())
	return &TopicEvaluator{decoder: d, route: route, placer: a.placerFor(route, d.keyer)}
}

// Registration builds the registration for a raw record in an empty ledger. Its TenantFlow is
// ledger.UnreadableScope if the scope cannot be parsed. An error means that the Schema
// Registry or the ledger did not answer; it says nothing about the record.
func (t *TopicEvaluator) Registration(ctx context.Context, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	r := ledger.Registration{Origin: o}
	it := item{rec: rec, reg: &r}
	err := t.decodeAndPlace(ctx, &it)
	if r.Observe = it.observe && len(r.Keys) > 0; err != nil {
		r.Reason = topics.CodeRegistryUnavailable
	}
	return r, err
}

// Registrations returns what the filter would register for records with these origins. A record
// gets other keys than its own if previous has a row that it belongs to, as under replaced rules.
func (t *TopicEvaluator) Registrations(ctx context.Context, previous ledger.PayloadFinder, recs []*kgo.Record, origins []ledger.Origin) ([]ledger.Registration, error) {
	regs, items, routes := make([]ledger.Registration, len(recs)), make([]item, len(recs)), map[string]*topics.Route{}
	for i, rec := range recs {
		regs[i].Origin, items[i], routes[rec.Topic] = origins[i], item{rec: rec, reg: &regs[i]}, t.route
		if err := t.decodeAndPlace(ctx, &items[i]); err != nil {
			return regs, err
		}
	}
	placers := map[string]*placer{t.route.Raw: t.placer}
	return regs, keyChooser{current: &t.decoder, routes: routes, ledger: previous, placers: placers}.choose(ctx, items)
}

// Choose is [TopicEvaluator.Registrations] for one record.
func (a *Evaluator) Choose(ctx context.Context, previous ledger.PayloadFinder, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	regs, err := a.Topic(rec.Topic).Registrations(ctx, previous, []*kgo.Record{rec}, []ledger.Origin{o})
	return regs[0], err
}

// Request is Choose for a document that came through the API. It is keyed as on the record's topic, if
// that is set.
func (a *Evaluator) Request(ctx context.Context, previous ledger.PayloadFinder, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	t := TopicEvaluator{decoder: decoder{input: a.Input, keyer: a.Keyer, values: a.Values, maxRecord: a.MaxRecord}, route: &topics.Route{Scope: scope}}
	if rec.Topic != "" {
		t.decoder.keyer = a.Keyer.ForTopic(rec.Topic)
	}

	// A record without an ID gets a key from its address, so the attempt must stand for one.
	address := ledger.Origin{Topic: ledger.TopicID(uuid.NewSHA1(uuid.Nil, []byte(o.Client+"/"+o.Attempt)))}
	address.Client, address.Attempt = o.Client, o.Attempt // for the key of an empty file
	regs, err := t.Registrations(ctx, previous, []*kgo.Record{rec}, []ledger.Origin{address})
	r := regs[0]
	r.Origin, r.RecordClock, r.Attempt = o, false, ""
	return r, errors.Join(err, ctx.Err())
}

// Value returns what the extractors read: the value, or the JSON form of an Avro record.
// It is valid until the next call.
func (t *TopicEvaluator) Value(ctx context.Context, rec *kgo.Record) ([]byte, error) {
	scope, _ := t.decoder.scope(rec, t.route) // a malformed scope matches no flow
	value, err := t.decoder.value(ctx, rec, scope.Scope, !t.route.NamesScope())
	return value.bytes, err
}

// Registration is [TopicEvaluator.Registration] for one record. In place of an error, the
// registration has the reason topics.CodeRegistryUnavailable, which is no verdict.
func (a *Evaluator) Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration {
	return a.Decoder(rec.Topic)(rec, o)
}

// Decoder returns Registration for many records of one raw topic.
func (a *Evaluator) Decoder(topic string) func(*kgo.Record, ledger.Origin) ledger.Registration {
	shared := a.Topic(topic)
	return func(rec *kgo.Record, o ledger.Origin) ledger.Registration {
		own := *shared // callers may be concurrent
		r, _ := own.Registration(context.Background(), rec, o)
		if changes.IsTombstone(&r) { // alone it has no key, and it has passed only if a row names it
			changes.Hold(&r)
		}
		return r
	}
}

// Value is [TopicEvaluator.Value] for one record. It is nil if the registry did not answer.
func (a *Evaluator) Value(rec *kgo.Record) []byte {
	value, _ := a.Topic(rec.Topic).Value(context.Background(), rec)
	return value
}

// Decide returns the verdict and reason code, given the row that matched one of
// the keys.
func (a *Evaluator) Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
	return decide(r, res)
}
