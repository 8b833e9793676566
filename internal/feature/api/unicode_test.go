package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// encoding/json would read each of these keys as "M\uFFFDller/1".
func TestInvalidUnicodeNeverBecomesAKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, key := range []string{"M\xfcller/1", "M\xf6ller/1", "M\xfcller\\/1", `M\udcfcller/1`} {
		item := strings.Replace(requestBody(t), "1@x", key, 1)
		for path, body := range map[string]string{
			"/v1/check-and-register": item,
			"/v1/withdraw":           `{"scope":"acme:as4","key":"` + key + `","attempt":"1"}`,
		} {
			require.Equal(t, client.CodeJSONMalformed, b.send(t, http.MethodPost, path, "gw", body).body["code"], "%s %q", path, key)
		}
		a := b.send(t, http.MethodPost, "/v1/check-and-register/batch", "gw", `{"items":[`+item+`]}`)
		require.Contains(t, a.raw, client.CodeJSONMalformed, "%q", key)
	}
	require.Equal(t, client.StatusNew, b.check(t, "gw", requestBody(t, "key", "M\uFFFDller/1")).body["status"])
}
