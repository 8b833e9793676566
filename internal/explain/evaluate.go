package explain

import (
	"context"
	"slices"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// keyOf is the key whose history tells of the record.
func (q *inquiry) keyOf() (scope, key string) {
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
func (in *Inspector) loadHistory(ctx context.Context, q *inquiry) (err error) {
	if q.Scope, q.Key = q.keyOf(); q.Key == "" {
		return nil
	}
	q.History, err = in.Ledger.History(ctx, &ledger.HistoryQuery{Tenants: q.tenants, Scope: q.Scope, Key: q.Key, Page: ledger.Page{Limit: ledger.MaxPage}})
	if err != nil {
		return err
	}
	q.Events = q.History.Events
	if x := q.Sighting; x != nil && x.RowKey != "" && q.against() == nil && q.History.Next != "" {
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

// decideAgain decides by the row that the record registered or was compared with, or
// where nothing is recorded by the live one. What the ledger itself refused stays so.
func (in *Inspector) decideAgain(q *inquiry) {
	t := &Today{Registration: q.reg, ByCopy: q.raw != nil && q.raw.TopicID == (ledger.TopicID{})}
	res := ledger.Result{}
	if row := q.against(); row != nil {
		res.Entry, t.Against = row.Entry, true
	}
	if q.Sighting != nil {
		res.Matched = q.Sighting.Matched
		switch q.Sighting.Reason {
		case ledger.CodeFedByAPI, reasonLedgerRejected, reasonOutputRejected:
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
	if scope, err := topics.ParseScope(q.reg.Account); err == nil && q.reg.Reason != topics.CodeRecordTooLarge {
		if _, known := in.Flows.Set.Flow(scope.String()); known {
			header := func(name string, back int) ([]byte, bool) { return topics.Nth(q.raw.Headers, name, back) }
			t.Tried = in.Flows.Key(scope, q.raw.Value, header).Flow.Tried
		}
	}
	q.Today = t
}

// The codes that ledger and outputs give.
const (
	reasonLedgerRejected = "ledger.rejected"
	reasonOutputRejected = "output.rejected"
)

func (q *inquiry) against() *ledger.Found {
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
		return nil // its row is gone: there is nothing to compare with
	}
	return live
}
