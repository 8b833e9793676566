package register

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// callerFunc is ledger.Caller.
type callerFunc func(context.Context, []ledger.Request) (*ledger.Response, error)

func (f callerFunc) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	return f(ctx, calls)
}

// A slow statement does not delay the caller past its deadline.
func TestTimely(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		goOn := make(chan struct{})
		b := ledger.NewBatcher(ledger.BatcherConfig{Next: callerFunc(func(context.Context, []ledger.Request) (*ledger.Response, error) {
			<-goOn
			return &ledger.Response{Results: make([]ledger.RequestResult, 1)}, nil
		})})
		requests := []ledger.Request{{Keys: []ledger.Key{{Scope: "a:b"}}}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := b.RegisterRequests(ctx, requests)
		require.ErrorIs(t, err, ledger.ErrUnavailable)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		close(goOn)
		answer, err := b.RegisterRequests(t.Context(), requests)
		require.NoError(t, err)
		require.NotNil(t, answer)
	})
}

// TestObserved: each call of PostgreSQL is in the metrics, with its outcome.
func TestObserved(t *testing.T) {
	t.Parallel()
	lost := errors.New("lost")
	var seen []string
	for _, want := range []error{nil, lost} {
		o := &measuredCaller{
			next:    callerFunc(func(context.Context, []ledger.Request) (*ledger.Response, error) { return nil, want }),
			observe: func(tier string, _ time.Duration, err error) { seen = append(seen, fmt.Sprint(tier, " ", err)) },
		}
		_, err := o.RegisterRequests(t.Context(), nil)
		require.ErrorIs(t, err, want)
	}
	require.Equal(t, []string{"cold <nil>", "cold lost"}, seen)
}
