package clients

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sasl"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

func requireToken(t *testing.T, m sasl.Mechanism, token string) sasl.Session {
	t.Helper()
	session, sent, err := m.Authenticate(t.Context(), "")
	require.NoError(t, err)
	require.Contains(t, string(sent), "auth=Bearer "+token+"\x01")
	return session
}

func TestTokenRenewal(t *testing.T) {
	t.Parallel()
	var issued, status atomic.Int32
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code := status.Load(); code != 0 {
			http.Error(w, "hunter2", int(code))
		} else if form, _ := io.ReadAll(r.Body); string(form) == "grant_type=client_credentials&scope=a+b" {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"access_token":"t%d","expires_in":3600}`, issued.Add(1))
		}
	}))
	defer endpoint.Close()
	now := time.Now()
	b := &bearer{
		Username: "dedup", OAuth: config.OAuth{TokenURL: setting.NewSecret(endpoint.URL), Parameters: map[string]string{"scope": "a b"}},
		now: func() time.Time { return now },
	}
	after := func(minutes int, token string) sasl.Session {
		now = now.Add(time.Duration(minutes) * time.Minute)
		return requireToken(t, b, token)
	}
	after(0, "t1")
	after(40, "t1")
	_, _, err := after(6, "t2").Challenge([]byte(`{"status":"invalid_token"}`))
	require.NoError(t, err)
	after(0, "t2")
	after(1, "t3")
	status.Store(http.StatusServiceUnavailable)
	after(50, "t3")
	for code, permanent := range map[int32]bool{503: false, 429: false, 401: true, 404: true} {
		status.Store(code)
		now = now.Add(time.Hour)
		_, err := b.current(t.Context())
		require.ErrorContains(t, err, fmt.Sprint("HTTP ", code))
		require.NotContains(t, err.Error(), "hunter2")
		require.Equal(t, permanent, connect.Permanent(err), code)
	}
	status.Store(0)
	after(1, "t4")
}

func TestTokenFileIsReread(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	m := mechanism(config.SASL{Mechanism: config.OAuthBearer, OAuth: config.OAuth{TokenFile: file, Extensions: map[string]string{"pool": "p"}}})
	for _, token := range []string{"first", strings.Repeat("long", 4000)} {
		require.NoError(t, os.WriteFile(file, []byte("\ufeff"+token+"\r\n"), 0o600))
		requireToken(t, m, token+"\x01pool=p")
	}
}
