package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// TestUnknownRoute checks that 404 and 405 are problem details too.
func TestUnknownRoute(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for path, code := range map[string]string{"/v1/nothing": client.CodeNotFound, "/v1/flows/": client.CodeNotFound, "/": client.CodeNotFound} {
		requireProblem(t, b.send(t, http.MethodGet, path, "gw", ""), code)
	}
	a := b.send(t, http.MethodDelete, "/v1/check-and-register", "", "")
	requireProblem(t, a, client.CodeMethodNotAllowed)
	require.Equal(t, "POST", a.header.Get("Allow"))
	require.Equal(t, http.StatusMethodNotAllowed, b.send(t, http.MethodPost, "/v1/flows", "", "").status)
}
