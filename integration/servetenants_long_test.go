//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestServeBehindAProxy: the actor is the person that a trusted proxy names, and no other.
func TestServeBehindAProxy(t *testing.T) {
	t.Parallel()
	for proxies, actor := range map[string]string{"127.0.0.0/8": "maria", "192.0.2.1": "all"} {
		h := newHub(t, "DEDUP_HTTP_USER_HEADER=X-Forwarded-User", "DEDUP_HTTP_TRUSTED_PROXIES="+proxies)
		h.produce(t, order("acme:edifact", "77001", 5))
		require.Regexp(t, "^200 ", h.request(t, "all", "GET /v1/sightings/payload?place="+h.rawPlaceOf(0)))
		require.Contains(t, h.request(t, "all", "GET /v1/actions"), `"actor":"`+actor+`"`)
	}
}
