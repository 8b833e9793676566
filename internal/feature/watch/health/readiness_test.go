package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// TestReadyOfServe: not ready only while neither tier answers.
func TestReadyOfServe(t *testing.T) {
	t.Parallel()
	r := ForAPI()
	is := func() (apiReport, bool) {
		body, ready := r.body()
		return body.(apiReport), ready
	}
	r.SetWaiting("postgres", "connection refused")
	out, ready := is()
	require.False(t, ready)
	require.Equal(t, apiReport{Status: "not ready", Waiting: map[string]string{"api": "starting", "postgres": "connection refused"}}, out)

	redis := ""
	r.SetWaiting("postgres", "")
	r.APIStarted(func() string { return redis })
	out, ready = is()
	require.True(t, ready)
	require.Equal(t, apiReport{Status: "ready", Postgres: "ok", Redis: "ok", Waiting: map[string]string{}}, out)

	r.SetPostgres(ledger.ErrUnavailable)
	out, ready = is()
	require.True(t, ready, "what Redis remembers can be answered")
	require.Contains(t, out.Postgres, "no answer for 0s")
	redis = "left alone after 5 errors"
	_, ready = is()
	require.False(t, ready)
	r.SetPostgres(nil)
	out, ready = is()
	require.True(t, ready)
	require.Equal(t, "left alone after 5 errors", out.Redis)
	r.SetRulesMismatch("other rules are active")
	_, ready = is()
	require.False(t, ready)
}

func TestServeWithoutRedisStaysReadyWithoutPostgres(t *testing.T) {
	t.Parallel()
	r := ForAPI()
	r.APIStarted(func() string { return "not configured" })
	r.SetPostgres(ledger.ErrUnavailable)
	body, ready := r.body()
	require.True(t, ready)
	require.Contains(t, body.(apiReport).Postgres, "no answer")
}
