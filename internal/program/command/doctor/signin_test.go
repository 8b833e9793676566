package doctor

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/oauth2-proxy/mockoidc"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestSignInFindings(t *testing.T) {
	t.Parallel()
	mock, err := mockoidc.NewServer(nil)
	require.NoError(t, err)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, mock.Start(listener, nil))
	t.Cleanup(func() { _ = mock.Shutdown() })
	withoutGroups := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(withoutGroups, []byte("tokens: [{name: gw, cert: CN=gw, tenants: [acme], roles: [read]}]"), 0o600))

	for want, change := range map[string]func(*config.Config){
		`^\[\]$`:                func(c *config.Config) { c.OIDC.Issuer = "" },
		"ok .*1 signing key":    func(*config.Config) {},
		"FAIL .*final slash":    func(c *config.Config) { c.OIDC.Issuer += "/" },
		"FAIL .*404":            func(c *config.Config) { c.OIDC.Issuer += "/realms/other" },
		"warn .*an API server":  func(c *config.Config) { c.OIDC.Issuer, c.HTTP.Listen = c.OIDC.Issuer+"/", "" },
		"warn .*scopes gruops":  func(c *config.Config) { c.OIDC.Scopes = []string{"openid", "gruops"} },
		"warn .*group or claim": func(c *config.Config) { c.HTTP.TokensFile = withoutGroups },
	} {
		c := config.Default()
		c.OIDC.Issuer, c.OIDC.ConsoleURL = mock.Issuer(), "https://dedup.invalid"
		change(c)
		require.Regexp(t, want, fmt.Sprint(judgeSignIn(t.Context(), c)))
	}
}
