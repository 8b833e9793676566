package explain

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Repaired returns the row of a later record that has brought a dead letter's message to clean, or
// nil. A reviewer will dismiss the dead letter, so an equal control number is not enough: the later
// file must have every document that the dead letter shows.
func (in *Inspector) Repaired(ctx context.Context, tenants ledger.Tenants, x *ledger.RecordEvent) (*ledger.Found, error) {
	keys, damaged, err := in.shownKeys(ctx, x)
	if records.EndTurn(ctx); err != nil {
		return nil, err
	}
	for _, key := range keys {
		events, err := in.eventsSince(ctx, tenants, key, x.SeenAt)
		if err != nil {
			return nil, err
		}
		for i := range events {
			if row := events[i].Row; row != nil && passedAfter(row, x) {
				if covers, err := in.covers(ctx, &events[i], x, damaged); covers || err != nil {
					return row, err
				}
			}
		}
	}
	return nil, nil //nolint:nilnil // none has passed
}

// shownKeys applies today's rules to a dead letter, completing it first if they find no key.
func (in *Inspector) shownKeys(ctx context.Context, x *ledger.RecordEvent) ([]ledger.Key, *diff.Document, error) {
	b, err := in.Retrieve(ctx, ArrivalOf(&ledger.Event{Record: x}), nil)
	if err != nil {
		return nil, nil, err
	}
	// With the split stage's refusal, no value has a key.
	headers := slices.DeleteFunc(slices.Clone(b.record.Headers), func(h kgo.RecordHeader) bool { return h.Key == split.HeaderRefused })
	rec := &kgo.Record{Topic: x.Topic, Key: b.record.Key, Headers: headers, Value: b.Value}
	keys := in.Evaluator.Registration(rec, x.Origin).Keys
	if len(keys) == 0 {
		rec.Value = diff.Complete(b.Value)
		keys = in.Evaluator.Registration(rec, x.Origin).Keys
	}
	return keys, diff.Open(in.Flows.Set.Reader(b.Scope), b.Value), nil
}

// asProduced returns the key and the producer's headers of a raw record or an output.
func asProduced(rec *records.Record) *kgo.Record {
	if rec.Kind == topics.KindRaw {
		return &kgo.Record{Key: rec.Key, Headers: rec.Headers}
	}
	return &kgo.Record{Key: rec.Key, Headers: topics.InputHeaders(rec.Record)}
}

// passedAfter leaves out an earlier file of the same chunk, which the dead letter may have been meant to correct.
func passedAfter(row *ledger.Found, x *ledger.RecordEvent) bool {
	a, b := &row.Origin, &x.Origin
	return row.Forwarded == ledger.ForwardedCommitted && (row.FirstSeenAt.After(x.SeenAt) || a.Topic == b.Topic && a.Partition == b.Partition && a.Offset > b.Offset)
}

func (in *Inspector) covers(ctx context.Context, accepted *ledger.Event, x *ledger.RecordEvent, damaged *diff.Document) (bool, error) {
	if accepted.Row.PayloadSHA256 == x.PayloadSHA256 {
		return true, nil
	}
	defer records.EndTurn(ctx)
	b, err := in.Retrieve(ctx, ArrivalOf(accepted), nil)
	return err == nil && diff.Open(in.Flows.Set.Reader(b.Scope), b.Value).Covers(damaged), err
}
