package register

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// lockingStore locks scopes in the order of the requests, as PostgreSQL does for sorted ones.
type lockingStore struct {
	Store
	locks      map[string]chan struct{}
	statements atomic.Int64
	registered sync.Map
}

const (
	sharedScopes  = 50
	statementTime = time.Millisecond
)

func scopeNumber(n int) string { return fmt.Sprintf("t%02d:flow", n) }

func newSharingBatch() (Batch, *lockingStore) {
	s := &lockingStore{locks: map[string]chan struct{}{}}
	for n := range sharedScopes {
		s.locks[scopeNumber(n)] = make(chan struct{}, 1)
	}
	store := newFairStore(s, 12)
	return Batch{
		Ledger: ledger.NewBatcher(ledger.BatcherConfig{Next: store, Timeout: time.Minute}), Timeout: time.Minute,
		Running: store.slots.HeldFor, OnError: func(error) {},
	}, s
}

func (s *lockingStore) RegisterRequests(_ context.Context, requests []ledger.Request) (*ledger.Response, error) {
	s.statements.Add(1)
	held := map[string]bool{}
	for _, r := range requests {
		key, timeout := r.Keys[0], make(<-chan time.Time)
		if key.Key == "bad" {
			return nil, ledger.ErrRejected
		}
		if r.LockWait > 0 {
			timeout = time.After(r.LockWait)
		}
		if held[key.Scope] {
			continue
		}
		select {
		case s.locks[key.Scope] <- struct{}{}:
			held[key.Scope] = true
			defer func() { <-s.locks[key.Scope] }()
		case <-timeout:
			return nil, ledger.ErrLocked
		}
	}
	<-time.After(statementTime)
	answer := &ledger.Response{Results: make([]ledger.RequestResult, len(requests))}
	for i, r := range requests {
		answer.Results[i].Verdict = ledger.New
		if _, known := s.registered.LoadOrStore(r.Keys[0], time.Now()); known {
			answer.Results[i].Verdict = ledger.Seen
		}
	}
	return answer, nil
}

func inEveryScope(client, key string) (requests []ledger.Request) {
	for n := range sharedScopes {
		requests = append(requests, ledger.Request{
			Keys: []ledger.Key{{Scope: scopeNumber(n), Key: key}}, Origin: ledger.Origin{Client: client},
		})
	}
	return requests
}

func TestSmallScopesShareAStatement(t *testing.T) {
	t.Parallel()
	b, store := newSharingBatch()
	outcomes := b.Register(t.Context(), append(inEveryScope("gw", "k"), inEveryScope("gw", "k")...))
	require.EqualValues(t, 1, store.statements.Load())
	for i, o := range outcomes {
		require.NoError(t, o.Err)
		require.Equal(t, i < sharedScopes, o.Result.Verdict == ledger.New, "a key's requests are decided in order")
	}
}

func TestARejectedRequestFailsAloneAmongManyScopes(t *testing.T) {
	t.Parallel()
	b, _ := newSharingBatch()
	requests := inEveryScope("gw", "k")
	requests[7].Keys[0].Key = "bad"
	for i, o := range b.Register(t.Context(), requests) {
		if i == 7 {
			require.ErrorIs(t, o.Err, ledger.ErrRejected)
			continue
		}
		require.NoError(t, o.Err)
		require.Equal(t, ledger.New, o.Result.Verdict)
	}
}

func TestALockedScopeDelaysManyCallersByFewShortWaits(t *testing.T) {
	t.Parallel()
	for _, clients := range []int{1, 100} {
		synctest.Test(t, func(t *testing.T) {
			const callers, locked = 100, 25
			b, store := newSharingBatch()
			store.locks[scopeNumber(locked)] <- struct{}{}
			began, outcomes := time.Now(), make([][]Outcome, callers)
			var all sync.WaitGroup
			for n := range callers {
				all.Go(func() { outcomes[n] = b.Register(t.Context(), inEveryScope(fmt.Sprint(n%clients), fmt.Sprint(n))) })
			}
			<-time.After(30 * time.Second)
			<-store.locks[scopeNumber(locked)]
			all.Wait()
			for n := range callers {
				for scope, o := range outcomes[n] {
					require.NoError(t, o.Err)
					require.Equal(t, ledger.New, o.Result.Verdict)
					if at, _ := store.registered.Load(ledger.Key{Scope: scopeNumber(scope), Key: fmt.Sprint(n)}); scope != locked {
						require.Less(t, at.(time.Time).Sub(began), 6*sharedLockWait, "%d clients", clients)
					}
				}
			}
		})
	}
}
