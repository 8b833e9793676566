package health

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func ask(t *testing.T, h http.Handler) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/check-and-register", http.NoBody))
	return w
}

func TestDrainRejects(t *testing.T) {
	t.Parallel()
	f := NewDrain()
	w := ask(t, f)
	require.Equal(t, http.StatusServiceUnavailable, w.Code)
	require.Contains(t, w.Body.String(), "This process is starting")
	require.Equal(t, "1", w.Header().Get("Retry-After"))

	f.Open(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("answered")) }))
	require.Equal(t, "answered", ask(t, f).Body.String())
	f.Reject("other rules are active")
	require.Contains(t, ask(t, f).Body.String(), "other rules are active")
	f.Reject("")
	require.Equal(t, "answered", ask(t, f).Body.String())

	require.NoError(t, f.Stop(t.Context()))
	require.Contains(t, ask(t, f).Body.String(), "This process is stopping")
}

// Stop returns only after in-flight requests are answered.
func TestDrainWaitsForRequests(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, in, goOn := NewDrain(), make(chan struct{}), make(chan struct{})
		f.Open(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			close(in)
			<-goOn
			_, _ = w.Write([]byte("answered"))
		}))
		answered, stopped := make(chan string, 1), make(chan error, 1)
		go func() { answered <- ask(t, f).Body.String() }()
		<-in
		go func() { stopped <- f.Stop(t.Context()) }()
		synctest.Wait()
		require.Empty(t, stopped)
		require.Contains(t, ask(t, f).Body.String(), "stopping", "no new one is let in")
		close(goOn)
		require.NoError(t, <-stopped)
		require.Equal(t, "answered", <-answered)
	})
}

func TestDrainDoesNotWaitForever(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, in, goOn := NewDrain(), make(chan struct{}), make(chan struct{})
		f.Open(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { close(in); <-goOn }))
		go ask(t, f)
		<-in
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorContains(t, f.Stop(ctx), "waiting for 1 requests")
		close(goOn)
	})
}
