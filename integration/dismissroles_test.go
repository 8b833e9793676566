package integration

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"
	"github.com/stretchr/testify/require"
)

// The user reads acme and beta, but operates acme and gamma. Each tenant has one open drift.
func TestBulkDismissalOfAUserWithUnequalRoles(t *testing.T) {
	t.Parallel()
	mock, err := mockoidc.NewServer(nil)
	require.NoError(t, err)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, mock.Start(listener, nil))
	t.Cleanup(func() { _ = mock.Shutdown() })
	token, err := mock.Keypair.SignJWT(jwt.MapClaims{"iss": mock.Issuer(), "aud": "dedup", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(), "groups": "edi"})
	require.NoError(t, err)
	tokenFile := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(tokenFile, []byte(token), 0o600))

	b := newAPIBundle(t, setup{})
	f := b.serve(t, "DEDUP_HTTP_OIDC_ISSUER="+mock.Issuer(), "DEDUP_HTTP_OIDC_CLIENT_ID=dedup", "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "",
		tokenEntry("gw", "gw", `["*"]`, "[register]"),
		"  - {group: edi, tenants: [acme, beta], roles: [read]}\n", "  - {group: edi, tenants: [acme, gamma], roles: [operate]}\n"))
	for _, tenant := range []string{"acme", "beta", "gamma"} {
		f.check(t, "gw", tenant+":as4", "k", shaOne)
		f.check(t, "gw", tenant+":as4", "k", shaTwo)
	}
	env := []string{"DEDUP_SERVER=" + f.url, "DEDUP_TOKEN_FILE=" + tokenFile}
	r := b.try(t, env, "dismiss", "--kind", "drift", "--dry-run")
	require.Equal(t, 1, r.code)
	require.Regexp(t, `\b1 of them .* operate`, r.stderr)

	r = b.try(t, env, "dismiss", "--tenant", "beta", "--reason", "test")
	require.Equal(t, 1, r.code)
	require.NotContains(t, r.stderr, "same command")
	f.awaitLog(t, "operate for only some of their tenants")

	r = b.try(t, env, "dismiss", "--kind", "drift", "--reason", "test")
	require.Equal(t, []any{1, "dismissed 1\n"}, []any{r.code, r.stdout})
	require.Regexp(t, `left open: 1\b.* operate`, r.stderr)
	require.Equal(t, "acme:as4", ask[string](t, b, `select string_agg(scope, ' ') from dedup_action where kind = 'dismiss'`), "nothing that the preview lacked")
	b.command(t, env, "dismiss", "--tenant", "acme", "--reason", "test")
}
