package register

import (
	"context"
	"log/slog"
	"strings"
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
	row        atomic.Pointer[ledger.Entry]
	down       atomic.Bool
	tombstones atomic.Int32 // if positive, withdrawals leave the cache stale
}

func (l *oneKey) PendingTombstones() int { return int(l.tombstones.Load()) }

func (l *oneKey) RegisterRequests(_ context.Context, requests []ledger.Request) (*ledger.Response, error) {
	r := &requests[0]
	l.row.CompareAndSwap(nil, &ledger.Entry{Scope: r.Keys[0].Scope, Key: r.Keys[0].Key, Origin: r.Origin})
	if l.down.Load() {
		return nil, ledger.ErrUnavailable
	}
	row := l.row.Load()
	verdict, _ := ledger.Judge(&r.Registration, row)
	return &ledger.Response{Results: []ledger.RequestResult{{Entry: *row, Verdict: verdict}}}, nil
}

func (l *oneKey) Withdraw(_ context.Context, w ledger.Withdrawal) (*ledger.Entry, error) {
	if l.down.Load() {
		return nil, ledger.ErrUnavailable
	}
	if row := l.row.Load(); row == nil || row.Origin.Attempt != w.Attempt {
		return nil, ledger.ErrNotFound
	}
	if l.PendingTombstones() > 0 {
		l.row.Store(nil)
		return nil, ledger.ErrStaleCache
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
				r := ledger.Request{
					Named:  named,
					Origin: ledger.Origin{Ingress: ledger.IngressAPI, Attempt: attempt},
					Keys:   []ledger.Key{{Scope: "a:b", Key: "k"}},
				}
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

func anonymousRequest() *ledger.Request {
	r := &ledger.Request{}
	r.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Attempt: "1"}
	r.Keys = []ledger.Key{{Scope: "a:b", Key: "k"}}
	return r
}

func TestSuspectOutlivesItsCacheEntry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, r := &oneKey{}, anonymousRequest()
		first, err := l.RegisterRequests(t.Context(), []ledger.Request{*r})
		require.NoError(t, err)
		hit := &ledger.RequestResult{Result: first.Results[0].Result, Verdict: ledger.Seen}
		l.tombstones.Store(1)
		u := newUndelivered(l, uuid.Nil, time.Second, slog.New(slog.DiscardHandler))
		u.add(t.Context(), r)
		<-time.After(time.Minute)
		require.NotNil(t, u.matched(hit))
		l.tombstones.Store(0)
		<-time.After(2 * time.Second)
		require.NotNil(t, u.matched(hit), "a call in flight may have read the entry")
		u.workers.Wait()
		require.Nil(t, u.matched(hit))
	})
}

func TestDropsAreLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		u := newUndelivered(&oneKey{}, uuid.Nil, time.Second, slog.New(slog.NewTextHandler(&log, nil)))
		u.count = maxUndelivered
		for range 90 {
			u.add(t.Context(), anonymousRequest())
			<-time.After(time.Second)
		}
		require.EqualValues(t, 90, u.dropped.Load())
		require.Equal(t, 2, strings.Count(log.String(), "scope=a:b"))
	})
}

// repeating holds every request as the repeat of a version.
type repeating struct{}

func (repeating) RegisterRequests(context.Context, []ledger.Request) (*ledger.Response, error) {
	return &ledger.Response{Results: []ledger.RequestResult{{Verdict: ledger.Drift, Reason: ledger.ReasonRepeated}}}, nil
}

func TestNoDocumentRepeatsAnUndeliveredVersion(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		u, r := newUndelivered(&oneKey{}, uuid.Nil, time.Second, slog.New(slog.DiscardHandler)), anonymousRequest()
		r.ByDocument = true
		b := Batch{Ledger: repeating{}, Undelivered: u, Timeout: time.Second}
		u.add(t.Context(), r)
		require.ErrorIs(t, b.Register(t.Context(), []ledger.Request{*r})[0].Err, ledger.ErrUnavailable)
		u.workers.Wait()
		require.NoError(t, b.Register(t.Context(), []ledger.Request{*r})[0].Err)
	})
}
