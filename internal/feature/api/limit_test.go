package api

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
)

// TestRate checks the per-client limit, and that a batch is charged per item.
func TestRate(t *testing.T) {
	t.Parallel()
	now := time.Unix(0, 0)
	l := limits{now: func() time.Time { return now }}
	slow := &auth.Client{Name: "slow", Rate: 3}
	for range 3 {
		require.Nil(t, l.take(slow, 1))
	}
	p := l.take(slow, 1)
	require.Equal(t, client.CodeRateLimited, p.Code)
	require.Equal(t, "1", problemResponse{p}.GetHeaders().Get("Retry-After"))
	require.Nil(t, l.take(&auth.Client{Name: "other", Rate: 3}, 1))
	require.Nil(t, l.take(&auth.Client{Name: "free"}, 1_000_000))
	now = now.Add(time.Second)
	require.Nil(t, l.take(slow, 1000), "never more than a second allows, or it could never be asked")
	require.NotNil(t, l.take(slow, 1))
	now = now.Add(time.Second)
	require.Nil(t, l.take(&auth.Client{Name: "slow", Rate: 5}, 3), "the file was changed")
	now = now.Add(time.Second)
	require.Nil(t, l.take(&auth.Client{Name: "slow", Rate: 5}, 5))
	require.NotNil(t, l.take(&auth.Client{Name: "slow", Rate: 5}, 1))
	require.Nil(t, l.take(&auth.Client{Name: "tiny", Rate: 0.1}, 1))
}

// The clock is synctest's, so the allowance grows only while the test sleeps.
func TestALimitedRequestIsNotRegistered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t)
		for range 3 {
			require.Equal(t, http.StatusOK, b.check(t, "slow", requestBody(t)).status)
		}
		requireProblem(t, b.check(t, "slow", requestBody(t)), client.CodeRateLimited)
		require.Len(t, b.ledger.chunks, 3)

		synctest.Sleep(time.Second)
		require.Equal(t, http.StatusOK, b.check(t, "slow", requestBody(t)).status)
	})
}

// TestLimitsOfTheConfiguration: what is configured is the limit, to the byte and item.
func TestLimitsOfTheConfiguration(t *testing.T) {
	t.Parallel()
	body := requestBody(t)
	b := setup(t, func(c *Config) { c.MaxBody, c.BatchLimit = int64(len(body)), 1 })
	require.Equal(t, http.StatusOK, b.check(t, "gw", body).status)
	requireProblem(t, b.check(t, "gw", body+" "), client.CodeTooLarge)
	requireProblem(t, b.send(t, http.MethodPost, "/v1/check-and-register/batch", "gw", `{"items":[1,2]}`), client.CodeTooLarge)
}
