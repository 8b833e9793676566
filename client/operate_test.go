package client

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestActionsAreSentOnce(t *testing.T) {
	t.Parallel()
	c, s := scripted(t, reply{status: 503})
	require.Error(t, errorOf(c.Redrive(t.Context(), &RedriveRequest{ReasonCode: "flow.unknown"})))
	require.Error(t, errorOf(c.CheckAndRegisterOnce(t.Context(), &CheckRequest{Key: "1"})))
	require.Len(t, s.bodies, 2)
	require.NotContains(t, s.bodies[1], "attempt")
}

func TestAnIDStaysOnePathSegment(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `{"id":%q}`, r.URL.EscapedPath()) //nolint:gosec // a test's echo
	}))
	defer server.Close()
	c, err := New(server.URL, Options{Transport: server.Client().Transport})
	require.NoError(t, err)
	replay, err := c.CancelReplay(t.Context(), "../a?b", &CancelRequest{})
	require.NoError(t, err)
	require.Equal(t, "/v1/replays/..%2Fa%3Fb/cancel", replay.ID)
	for _, id := range []string{"", ".", ".."} {
		require.ErrorContains(t, errorOf(c.Replay(t.Context(), id)), "not an ID")
	}
}

func TestPayloadIsVerified(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("place") == "duplicates/0/1" {
			w.Header().Set("X-Payload-Sha256", fmt.Sprintf("%x", sha256.Sum256([]byte(latin1))))
		}
		_, _ = w.Write([]byte(latin1))
	}))
	defer server.Close()
	c, err := New(server.URL, Options{Transport: server.Client().Transport})
	require.NoError(t, err)
	payload, err := c.Payload(t.Context(), "duplicates/0/1")
	require.NoError(t, err)
	require.Equal(t, latin1, string(payload))
	require.ErrorContains(t, errorOf(c.Payload(t.Context(), "duplicates/0/2")), "X-Payload-Sha256")
}
