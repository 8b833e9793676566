package register

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// oneKey is a ledger of one key. While down is set, it registers but reports an error.
type oneKey struct {
	row  atomic.Pointer[ledger.Entry]
	down atomic.Bool
}

func (l *oneKey) Call(_ context.Context, requests []ledger.Request) (*ledger.Response, error) {
	r := &requests[0]
	l.row.CompareAndSwap(nil, &ledger.Entry{Scope: r.Keys[0].Scope, Key: r.Keys[0].Key, Origin: r.Origin})
	if l.down.Load() {
		return nil, ledger.ErrUnavailable
	}
	row := l.row.Load()
	verdict, _ := ledger.Judge(&r.Registration, row)
	return &ledger.Response{Called: []ledger.RequestResult{{Result: ledger.Result{Entry: *row}, Verdict: verdict}}}, nil
}

func (l *oneKey) Withdraw(_ context.Context, w ledger.Withdrawal) (*ledger.Entry, error) {
	if l.down.Load() {
		return nil, ledger.ErrUnavailable
	}
	if row := l.row.Load(); row == nil || row.Origin.Attempt != w.Attempt {
		return nil, ledger.ErrNotFound
	}
	return l.row.Swap(nil), nil
}

func TestRetryOvertakesTheWithdrawal(t *testing.T) {
	t.Parallel()
	for named, want := range map[bool]ledger.Verdict{false: ledger.New, true: ledger.Seen} {
		synctest.Test(t, func(t *testing.T) {
			l := &oneKey{}
			u := newUndelivered(l, uuid.Nil, time.Second, slog.New(slog.DiscardHandler))
			register := func(attempt string) Outcome {
				r := ledger.Request{Named: named}
				r.Origin, r.Keys = ledger.Origin{Gate: ledger.IngressAPI, Attempt: attempt}, []ledger.Key{{Scope: "a:b", Key: "k"}}
				return Batch{Ledger: l, Undelivered: u, Timeout: time.Second, OnError: func(error) {}}.Register(t.Context(), []ledger.Request{r})[0]
			}
			l.down.Store(true)
			require.Error(t, register("1").Err)
			require.Error(t, register("2").Err)
			synctest.Wait()
			l.down.Store(false)
			require.Equal(t, want, register("3").Result.Verdict, "only a named attempt keeps its row")
			u.workers.Wait()
			require.Zero(t, u.count)
			require.Equal(t, ledger.Seen, register("4").Result.Verdict)
		})
	}
}
