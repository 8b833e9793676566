package decode

import (
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// TopicEvaluator evaluates the records of one raw topic. It is not safe for concurrent use.
type TopicEvaluator struct {
	decoder decoder
	placer  *topics.Placer // may be nil
}

// Topic returns an evaluator for many records of one raw topic.
func (e *Evaluator) Topic(topic string) *TopicEvaluator {
	route, err := e.Router.Route(topic)
	if err != nil {
		route = &topics.Route{Raw: topic}
	}

	t := &TopicEvaluator{decoder: e.newDecoder(route)}
	t.decoder.values = valuesOf(e.Values, topic, true)
	if e.Destinations != nil && route.Clean != "" { // it stores nothing, so it must serve only one command or request
		t.placer = &topics.Placer{Ledger: e.Destinations, Router: e.Router, Route: route, Listed: t.decoder.keyer.Listed()}
	}
	return t
}

// decodeAndPlace leaves a record without keys if their ledger scope is unknown.
func (t *TopicEvaluator) decodeAndPlace(ctx context.Context, one []topics.Decoded) error {
	if err := t.decoder.decodeRecord(ctx, &one[0]); err != nil {
		return err
	}
	err := t.placer.Place(ctx, t.decoder.keyer, one)
	if err != nil {
		one[0].Registration.Keys = nil
	}
	return err
}

// Registration builds the registration for a raw record in an empty ledger. Its TenantFlow is
// ledger.UnreadableScope if the scope cannot be parsed. An error means that the Schema
// Registry or the ledger did not answer; it says nothing about the record.
func (t *TopicEvaluator) Registration(ctx context.Context, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	r := ledger.Registration{Origin: o}
	one := []topics.Decoded{{Record: rec, Registration: &r}}
	err := t.decodeAndPlace(ctx, one)
	r.Observe = one[0].Observe && len(r.Keys) > 0
	if err != nil {
		r.Reason = topics.CodeRegistryUnavailable
	}
	return r, err
}

// Registrations returns what the filter would register for records with these origins. A record
// gets other keys than its own if previous has a row that it belongs to, as under replaced rules.
func (t *TopicEvaluator) Registrations(ctx context.Context, previous ledger.PayloadFinder, recs []*kgo.Record, origins []ledger.Origin) ([]ledger.Registration, error) {
	regs := make([]ledger.Registration, len(recs))
	items := make([]topics.Decoded, len(recs))
	for i, rec := range recs {
		regs[i].Origin = origins[i]
		items[i] = topics.Decoded{Record: rec, Registration: &regs[i]}
		if err := t.decodeAndPlace(ctx, items[i:i+1]); err != nil {
			return regs, err
		}
	}

	c := &candidates{ledger: previous}
	if err := c.collect(ctx, &t.decoder, items); err != nil {
		return regs, err
	}
	return regs, c.takeBest(ctx)
}

// Choose is [TopicEvaluator.Registrations] for one record.
func (e *Evaluator) Choose(ctx context.Context, previous ledger.PayloadFinder, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	regs, err := e.Topic(rec.Topic).Registrations(ctx, previous, []*kgo.Record{rec}, []ledger.Origin{o})
	return regs[0], err
}

// Request is Choose for a document that came through the API. It is keyed as on the record's topic, if
// that is set.
func (e *Evaluator) Request(ctx context.Context, previous ledger.PayloadFinder, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	t := TopicEvaluator{decoder: e.newDecoder(&topics.Route{Scope: scope})}
	if rec.Topic != "" {
		t.decoder.keyer = e.Keyer.ForTopic(rec.Topic)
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
	return t.decoder.valueOf(ctx, rec)
}

// Registration is [TopicEvaluator.Registration] for one record. In place of an error, the
// registration has the reason topics.CodeRegistryUnavailable, which is no verdict.
func (e *Evaluator) Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration {
	return e.Decoder(rec.Topic)(rec, o)
}

// Decoder returns Registration for many records of one raw topic.
func (e *Evaluator) Decoder(topic string) func(*kgo.Record, ledger.Origin) ledger.Registration {
	shared := e.Topic(topic)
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
func (e *Evaluator) Value(rec *kgo.Record) []byte {
	value, _ := e.Topic(rec.Topic).Value(context.Background(), rec)
	return value
}

// Decide returns the verdict and reason code, given the row that matched one of
// the keys.
func (e *Evaluator) Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
	return ledger.Decide(r, res)
}
