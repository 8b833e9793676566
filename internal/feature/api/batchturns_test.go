package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/ledger"
)

// slowScope holds the requests of one scope until it is opened.
type slowScope struct {
	*fakeLedger
	scope   string
	open    chan struct{}
	arrived atomic.Int64
}

func (s *slowScope) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	if calls[0].Keys[0].Scope == s.scope {
		s.arrived.Add(1)
		<-s.open
	}
	return s.fakeLedger.RegisterRequests(ctx, calls)
}

func largeBatch(t *testing.T, scope string) (items []string) {
	t.Helper()
	for size := 0; size <= smallBody; size += len(items[len(items)-1]) {
		items = append(items, requestBody(t, "scope", scope, "key", fmt.Sprint(len(items), strings.Repeat("x", 100))))
	}
	return items
}

// flood starts more batches of acme:slow than a tenant can have turns. end returns their answers.
func flood(t *testing.T, running time.Duration) (b *testBundle, slow *slowScope, end func() []answer) {
	t.Helper()
	slow = &slowScope{fakeLedger: newFakeLedger(), scope: "acme:slow", open: make(chan struct{})}
	b = setup(t, func(c *Config) {
		c.Ledger, c.CallTimeout = slow, longestTurn/2
		c.Running = func(scope string) time.Duration { return map[string]time.Duration{slow.scope: running}[scope] }
	})
	body := `{"items":[` + strings.Join(largeBatch(t, slow.scope), ",") + `]}`
	answers := make([]answer, 2*tenantTurns())
	var all sync.WaitGroup
	for i := range answers {
		all.Go(func() { answers[i] = b.send(t, http.MethodPost, "/v1/check-and-register/batch", "two", body) })
	}
	synctest.Wait()
	return b, slow, func() []answer {
		<-time.After(b.cfg.CallTimeout + time.Millisecond)
		close(slow.open)
		all.Wait()
		return answers
	}
}

func TestAFloodOfBatchesWaitsOrIsRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, slow, end := flood(t, 0)
		began := time.Now()
		require.Equal(t, "NEW 0", words(b.batch(t, "two", largeBatch(t, "beta:other")))[0])
		require.Equal(t, "NEW 0", words(b.batch(t, "two", []string{requestBody(t, "scope", "acme:other")}))[0])
		require.Zero(t, time.Since(began), "another tenant and a small request do not wait")
		refused := 0
		for _, a := range end() {
			if a.status != http.StatusOK {
				requireProblem(t, a, client.CodeBusy)
				refused++
			}
		}
		require.Equal(t, tenantTurns(), refused)
		require.EqualValues(t, tenantTurns(), slow.arrived.Load())
	})
}

func TestBatchesOfALockedScopeKeepNoTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, _, end := flood(t, longestTurn)
		began := time.Now()
		require.Equal(t, "NEW 0", words(b.batch(t, "two", largeBatch(t, "acme:other")))[0])
		require.Zero(t, time.Since(began))
		end()
	})
}
