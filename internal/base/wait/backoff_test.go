package wait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sethvargo/go-retry"
	"github.com/stretchr/testify/require"
)

func TestAtMostMakesItsLastAttemptAtTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		busy := errors.New("busy")
		began := time.Now()
		var attempts []time.Duration
		err := retry.Do(t.Context(), AtMost(5*time.Second, retry.NewConstant(2*time.Second)), func(context.Context) error {
			attempts = append(attempts, time.Since(began))
			return retry.RetryableError(busy)
		})
		require.Equal(t, busy, err)
		require.Equal(t, []time.Duration{0, 2 * time.Second, 4 * time.Second, 5 * time.Second}, attempts)
	})
}
