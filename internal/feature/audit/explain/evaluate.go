package explain

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// keyOf returns the key whose history covers the record.
func (q *inspection) keyOf() (scope, key string) {
	switch {
	case q.Sighting != nil && q.Sighting.RowKey != "":
		return q.Sighting.Scope, q.Sighting.RowKey
	case q.Sighting != nil && q.Sighting.Key != "":
		return q.Sighting.Scope, q.Sighting.Key
	case q.Row != nil && q.Row.AliasOf != "":
		return q.Row.Scope, q.Row.AliasOf
	case q.Row != nil:
		return q.Row.Scope, q.Row.Key
	case q.reg != nil && len(q.reg.Keys) > 0:
		return q.reg.Keys[0].Scope, q.reg.Keys[0].Key
	}
	return "", ""
}

// loadHistory loads the first page of events of the record's key.
func (in *Inspector) loadHistory(ctx context.Context, q *inspection) (err error) {
	if q.Scope, q.Key = q.keyOf(); q.Key == "" {
		return nil
	}
	query := &ledger.HistoryQuery{Tenants: q.tenants, Scope: q.Scope, Key: q.Key, Limit: ledger.MaxPage}
	if q.Sighting != nil {
		query.Near.FirstSeenAt, query.Near.RecordTime = q.Sighting.RowFirstSeenAt, q.Sighting.RecordTime
	} else if q.Row != nil {
		query.Near.FirstSeenAt, query.Near.RecordTime = q.Row.FirstSeenAt, q.Row.RecordTime
	}
	if q.History, err = in.Ledger.History(ctx, query); err != nil {
		return err
	}
	q.Events = q.History.Events
	if x := q.Sighting; x != nil && x.RowKey != "" && q.comparedRow() == nil && q.History.Next != "" {
		// The original's row is beyond the first page, so fetch it by its time.
		at := ledger.Span{Since: x.RowFirstSeenAt, Until: x.RowFirstSeenAt.Add(time.Millisecond)}
		one, err := in.Ledger.History(ctx, &ledger.HistoryQuery{Tenants: q.tenants, Scope: q.Scope, Key: q.Key, Span: at})
		if err != nil {
			return err
		}
		q.Events = slices.Concat(q.Events, one.Events)
	}
	return nil
}

// reevaluate applies the current rules against the row that the record registered or matched,
// or else the live row. Recorded refusals are kept.
func (in *Inspector) reevaluate(q *inspection) {
	t := &Evaluation{Registration: q.reg, ByCopy: q.raw != nil && q.raw.TopicID == (ledger.TopicID{})}
	q.takeRecordedCopyKey()
	res := ledger.Result{}
	if row := q.comparedRow(); row != nil {
		res.Entry, t.Against = row.Entry, true
	}
	if q.Sighting != nil {
		res.Matched, res.Drift = q.Sighting.Matched, recordedDrift(q.Sighting, q.reg, &res.Entry)
		res.Held = q.Sighting.Reason == ledger.ReasonFeedRepeats
		if q.followsRejection() {
			res.Drift = q.Sighting.Reason
		}
		switch q.Sighting.Reason {
		case ledger.CodeFedByAPI, topics.CodeLedgerRejected, topics.CodeOutputRejected, topics.CodeForwardedID:
			res.Refused = q.Sighting.Reason
		}
	}
	switch {
	case len(q.reg.Keys) > 0 && !t.Against && q.Sighting != nil && q.Sighting.RowKey != "":
		t.Verdict, t.Reason, t.RowGone = q.Sighting.Verdict, q.Sighting.Reason, true
	case len(q.reg.Keys) > 0 && !t.Against && res.Refused == "":
		t.Verdict = ledger.New
	default:
		t.Verdict, t.Reason = in.Evaluator.Decide(q.reg, &res)
	}
	if len(q.reg.Keys) > 0 {
		t.Key = q.reg.Keys[0].Key
	}
	if scope, err := topics.ParseScope(q.reg.TenantFlow); err == nil && q.reg.Reason != topics.CodeRecordTooLarge && !q.reg.IsTombstone() {
		if _, known := in.Flows.Set.Flow(scope.String()); known {
			header := decode.Headers(topics.Input{}, q.raw.Record)
			t.Tried = in.flowsOn(q.raw.Record.Topic).Key(scope, in.Evaluator.Value(q.raw.Record), header).Flow.Tried
		}
	}
	if q.reg.Reason == topics.CodeScopeMalformed {
		t.ScopeError = in.scopeError(q.raw.Record)
	}
	q.Today = t
}

// flowsOn returns the flows as they key a raw topic's records. A topic that is no longer filtered has no entry.
func (in *Inspector) flowsOn(topic string) Flows {
	flows := in.Flows
	if flows.Router != nil {
		flows, _ = flows.On(topic)
	}
	return flows
}

// recordedDrift returns ledger.Result.Drift for an event. It depends on the copies that came
// before, so it is taken from the record unless the current rules could not have given it.
func recordedDrift(x *ledger.RecordEvent, reg *ledger.Registration, row *ledger.Entry) string {
	v, reason := ledger.Judge(reg, row)
	switch {
	case v == ledger.Seen && x.Matched == "" && reg.Document.Kind == "" && !review.IsProducerID(x.Key): // it is in the same envelope
		return ""
	case x.Reason == ledger.ReasonAfterWindow, x.Reason == ledger.ReasonRepeated, x.Reason == ledger.ReasonReverted, x.Reason == ledger.ReasonOtherDocument,
		x.Reason == ledger.ReasonOtherSyntax, x.Reason == ledger.ReasonSameBody, x.Reason == ledger.ReasonEqualFile, x.Reason == ledger.ReasonLate,
		x.Reason == ledger.ReasonSameInvoice, ledger.IsNeighborReason(x.Reason),
		x.Reason == ledger.ReasonCorrection && (docalias.IsOriginal(reg.Document.Kind) || reg.Document.Kind == docalias.Shipment),
		x.Reason == ledger.ReasonDropped && reg.OnDrift == ledger.DriftDrop,
		x.Reason == ledger.ReasonCorrection && reg.OnDrift.Passes() && reason != ledger.ReasonNotComparable:
		return x.Reason
	case v == ledger.Seen && (x.Reason == ledger.ReasonCorrection || x.Reason == ledger.ReasonDropped):
		return ledger.ReasonReverted
	}
	return ""
}

// followsRejection reports whether a rejection, and not the rules, may have decided about a copy.
func (q *inspection) followsRejection() bool {
	return slices.Contains([]string{ledger.ReasonRejected, ledger.ReasonCorrection, ledger.ReasonRepeated}, q.Sighting.Reason) &&
		(q.Sighting.Reason == ledger.ReasonRejected || slices.ContainsFunc(q.Events, func(e ledger.Event) bool { return e.Audit != nil && e.Audit.Kind == state.KindReject }))
}

func (q *inspection) comparedRow() *ledger.Found {
	if q.Row != nil {
		return q.Row
	}
	var live *ledger.Found
	for i := range q.Events {
		r := q.Events[i].Row
		switch {
		case r == nil:
		case q.Sighting != nil && r.FirstSeenAt.Equal(q.Sighting.RowFirstSeenAt):
			return r
		case r.Live(time.Now()) && r.Forwarded != ledger.ForwardedNever:
			live = r
		}
	}
	if q.Sighting != nil && q.Sighting.RowKey != "" {
		return nil // the original's row was removed
	}
	return live
}

// scopeError shows what the record had in place of a scope. The text comes from the
// sender, so it is quoted and truncated.
func (in *Inspector) scopeError(rec *kgo.Record) string {
	const maxShown = 100
	text, source := in.Flows.Input.Scope(rec), "record key"
	if len(text) == 0 {
		return "The record has no scope (see topics.scope_from)"
	}
	if !bytes.Equal(text, rec.Key) {
		source = in.Flows.Input.Name(topics.HeaderScope) + " header"
	}
	if len(text) > maxShown {
		return fmt.Sprintf("The %s has %d bytes and starts with %q", source, len(text), text[:maxShown])
	}
	return fmt.Sprintf("The %s is %q", source, text)
}
