package api

import (
	"context"
	"encoding/hex"
	"time"

	"dedupledger/internal/explain"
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

// tellKey tells the history of the record's key, and decides again by it.
func (s *server) tellKey(ctx context.Context, q *inquiry, out *Explanation) *Problem {
	if out.Scope, out.Key = q.keyOf(); out.Key != "" {
		a, err := s.cfg.Ask.History(ctx, &ledger.HistoryQuery{Tenants: q.client, Scope: out.Scope, Key: out.Key, Page: ledger.Page{Limit: ledger.MaxPage}})
		if err != nil {
			return s.askProblem(ctx, err)
		}
		q.Events = a.Events
		s.tellEvents(out, a)
		if x := q.Sighting; x != nil && x.RowKey != "" && q.against() == nil && a.Next != "" {
			// Behind so many events its row was not told: it is asked for alone.
			at := ledger.Span{Since: x.RowFirstSeenAt, Until: x.RowFirstSeenAt.Add(time.Millisecond)}
			one, err := s.cfg.Ask.History(ctx, &ledger.HistoryQuery{Tenants: q.client, Scope: out.Scope, Key: out.Key, Span: at})
			if err != nil {
				return s.askProblem(ctx, err)
			}
			q.Events = append(q.Events, one.Events...)
		}
	}
	if q.reg != nil {
		s.decideAgain(q)
	}
	return nil
}

// decideAgain decides by the row that the record registered or was compared with, or
// where nothing is recorded by the live one. What the ledger itself refused stays so.
func (s *server) decideAgain(q *inquiry) {
	t := &explain.Today{ByCopy: q.raw != nil && q.raw.TopicID == (ledger.TopicID{})}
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
		t.Verdict, t.Reason = s.cfg.Judge.Decide(q.reg, &res)
	}
	if len(q.reg.Keys) > 0 {
		t.Key = q.reg.Keys[0].Key
	}
	if scope, err := topics.ParseScope(q.reg.Account); err == nil && q.reg.Reason != topics.CodeRecordTooLarge {
		if _, known := s.cfg.Flows.Set.Flow(scope.String()); known {
			header := func(name string, back int) ([]byte, bool) { return topics.Nth(q.raw.Headers, name, back) }
			t.Tried = s.cfg.Flows.Key(scope, q.raw.Value, header).Flow.Tried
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

func (s *server) tellPlace(q *inquiry) *PlaceExplained {
	verdict, reason := q.Verdict()
	told := &PlaceExplained{Place: q.asked.Text, Copy: q.copy, Reason: reason, Words: q.Words(time.Now(), explain.WindowsOf(s.cfg.Flows.Set))}
	if verdict != 0 {
		told.Status = verdict.String()
	}
	if q.Origin.Gate != 0 {
		o := originOf(&q.Origin, q.Topic)
		told.Origin = &o
	}
	if q.Row != nil {
		r := s.registrationOf(q.Row)
		told.Registration = &r
	}
	if q.Sighting != nil {
		x := sightingOf(q.Sighting)
		told.Sighting = &x
	}
	if t := q.Today; t != nil {
		told.Today = &Judgement{
			Status: t.Verdict.String(), Reason: t.Reason, Differs: q.Differs(), Scope: q.reg.Account, Key: t.Key,
			PayloadSHA256: hex.EncodeToString(q.reg.PayloadSHA256[:]), Tried: t.Tried,
		}
		if len(q.reg.Keys) > 0 {
			told.Today.LedgerScope = q.reg.Keys[0].Scope
		}
	}
	return told
}
