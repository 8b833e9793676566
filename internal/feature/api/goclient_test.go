package api

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// TestGoClient checks that the public client decodes what the handlers encode.
func TestGoClient(t *testing.T) {
	t.Parallel()
	var cfg Config
	setup(t, func(c *Config) { cfg = *c })
	cfg.Auth = fakeAuth{"Bearer secret": cfg.Auth.(fakeAuth)["two"]}
	server := httptest.NewServer(New(cfg))
	defer server.Close()
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("secret\r\n"), 0o600))
	c, err := client.New(server.URL, client.Options{TokenFile: token, Transport: server.Client().Transport})
	require.NoError(t, err)

	good := client.CheckRequest{Scope: "acme:as4", Key: "1@x", PayloadSHA256: strings.Repeat("a", 64)}
	first, err := c.CheckAndRegister(t.Context(), &good)
	require.NoError(t, err)
	require.Equal(t, client.StatusNew, first.Status)
	require.Equal(t, testNow().Truncate(time.Millisecond), time.Time(first.FirstSeenAt))

	bad := good
	bad.Key = " "
	_, err = c.CheckAndRegister(t.Context(), &bad)
	var rejected *client.Error
	require.ErrorAs(t, err, &rejected)
	require.Equal(t, client.CodeKeyEmpty, rejected.Code)
	require.NotEmpty(t, rejected.RequestID)

	results, err := c.CheckAndRegisterBatch(t.Context(), []client.CheckRequest{good, bad})
	require.NoError(t, err)
	require.Equal(t, client.StatusSeen, results[0].Verdict.Status)
	require.Equal(t, first.ID, results[0].Verdict.ID)
	require.Nil(t, results[1].Verdict)
	require.Equal(t, client.CodeKeyEmpty, results[1].Problem.Code)

	found, err := c.Lookup(t.Context(), &client.LookupRequest{Scope: good.Scope, Keys: []string{"unknown", good.Key}, Fresh: true})
	require.NoError(t, err)
	require.Equal(t, client.LookupResult{AnsweredBy: answeredCold}, found[0])
	require.Equal(t, []any{true, first.ExpiresAt, answeredCold}, []any{found[1].Found, found[1].ExpiresAt, found[1].AnsweredBy})
}
