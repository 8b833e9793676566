package api

import (
	"context"
	"net/http"
	"sync"
	"time"

	"dedupledger/internal/config/auth"
	"dedupledger/ledger"
)

// fakeLedger answers as the contract says, from memory.
type fakeLedger struct {
	mu      sync.Mutex
	rows    map[[2]string]*fakeRow
	chunks  [][]ledger.Request // as they came
	given   []time.Duration    // the time that each had
	fail    error              // instead of an answer
	reject  string             // a key that the tables cannot take
	refuse  string             // closed code for each question
	blocked bool               // waits until its context ends
	hot     string             // a key that Redis knows, whatever becomes of the others
}

type fakeRow struct {
	entry   ledger.Entry
	answers map[ledger.Origin]ledger.RequestResult
}

func newFakeLedger() *fakeLedger { return &fakeLedger{rows: map[[2]string]*fakeRow{}} }

func testNow() time.Time { return time.Date(2026, 11, 29, 14, 2, 11, 480_999_000, time.UTC) }

func (f *fakeLedger) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.chunks = append(f.chunks, calls)
	deadline, _ := ctx.Deadline()
	f.given = append(f.given, time.Until(deadline))
	if f.blocked {
		<-ctx.Done()
		return f.known(calls), ledger.ErrUnavailable
	}
	if f.fail != nil {
		return nil, f.fail
	}
	for i := range calls {
		if f.reject != "" && calls[i].Keys[0].Key == f.reject {
			return nil, ledger.ErrRejected
		}
	}
	answer := &ledger.Response{Now: testNow()}
	for i := range calls {
		answer.Results = append(answer.Results, f.one(&calls[i]))
	}
	return answer, nil
}

// known returns only the cache hits.
func (f *fakeLedger) known(calls []ledger.Request) *ledger.Response {
	answer := &ledger.Response{Results: make([]ledger.RequestResult, len(calls))}
	for i := range calls {
		if k := calls[i].Keys[0]; k.Key == f.hot {
			answer.Results[i] = ledger.RequestResult{Hot: true, Verdict: ledger.Seen, Entry: ledger.Entry{Scope: k.Scope, Key: k.Key, PayloadSHA256: calls[i].PayloadSHA256}, DuplicateNumber: 1}
		}
	}
	return answer
}

func (f *fakeLedger) one(c *ledger.Request) ledger.RequestResult {
	if f.refuse != "" {
		return ledger.RequestResult{Refused: f.refuse}
	}
	k := c.Keys[0]
	row := f.rows[[2]string{k.Scope, k.Key}]
	if row == nil {
		row = &fakeRow{answers: map[ledger.Origin]ledger.RequestResult{}, entry: ledger.Entry{
			Scope: k.Scope, Key: k.Key, Origin: c.Origin, PayloadSHA256: c.PayloadSHA256,
			HashMode: c.HashMode, FirstSeenAt: testNow(), ExpiresAt: testNow().Add(k.Window),
		}}
		f.rows[[2]string{k.Scope, k.Key}] = row
	}
	if before, again := row.answers[c.Origin]; again {
		before.SameAttempt = true
		return before
	}
	verdict, reason := ledger.Judge(&c.Registration, &row.entry)
	if verdict != ledger.New {
		row.entry.RetryCount++
	}
	called := ledger.RequestResult{Entry: row.entry, DuplicateNumber: row.entry.RetryCount, Verdict: verdict, Reason: reason}
	row.answers[c.Origin] = called
	return called
}

func (f *fakeLedger) Withdraw(_ context.Context, w ledger.Withdrawal) (*ledger.Entry, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail != nil {
		return nil, f.fail
	}
	row := f.rows[[2]string{w.Key.Scope, w.Key.Key}]
	switch {
	case row == nil:
		return nil, ledger.ErrNotFound
	case row.entry.Origin.Client != w.Client || row.entry.Origin.Attempt != w.Attempt:
		return nil, ledger.ErrNotYours
	}
	delete(f.rows, [2]string{w.Key.Scope, w.Key.Key})
	return &row.entry, nil
}

// fakeAuth knows clients by the text of the token.
type fakeAuth map[string]auth.Client

func (f fakeAuth) Authenticate(r *http.Request) (auth.Client, error) {
	header := r.Header.Get("Authorization")
	if header == "" {
		return auth.Client{}, auth.ErrAuthMissing
	}
	c, known := f[header]
	if !known {
		return auth.Client{}, auth.ErrAuthInvalid
	}
	return c, nil
}
