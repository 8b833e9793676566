package api

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestEndpoints checks that all routes and statuses are listed, so counters start at zero.
func TestEndpoints(t *testing.T) {
	t.Parallel()
	all, err := Endpoints()
	require.NoError(t, err)
	require.NotEmpty(t, all)
	for _, e := range all {
		for _, status := range []int{http.StatusOK, http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests, http.StatusInternalServerError} {
			require.Contains(t, e.Statuses, status, e)
		}
	}
	require.Equal(t, "/v1/actions", all[0].Route)
	require.Equal(t, http.MethodGet, all[0].Method)
}

func TestStarting(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/check-and-register", http.NoBody)
	r.Header.Set("X-Request-Id", "r-1")
	Starting("It waits for PostgreSQL.").ServeHTTP(w, r)
	require.Equal(t, http.StatusServiceUnavailable, w.Code)
	require.Equal(t, "1", w.Header().Get("Retry-After"))
	require.Equal(t, "r-1", w.Header().Get("X-Request-Id"))
	require.Equal(t, problemType, w.Header().Get("Content-Type"))
	require.Contains(t, w.Body.String(), `"code":"starting"`)
	require.Contains(t, w.Body.String(), "It waits for PostgreSQL.")
}
