//go:build tools

package kubernetes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheAPIGetsOIDCSecrets(t *testing.T) {
	t.Parallel()
	const oidc = "--set=networkPolicy.enabled=true,secrets.tokens.name=tokens,config.http.oidc.issuer=https://sso:8443/realms/hub," +
		"config.http.oidc.client_id=dedup,config.http.oidc.console_url=https://dedup"
	const secrets = oidc + ",secrets.oidcClientSecret.name=sso,secrets.oidcCA.name=sso,secrets.oidcSessionKey.name=long-enough-for-a-session-key"
	m := render(t, threeAddresses, secrets)
	require.Empty(t, m.faults(t))
	for name, gets := range map[string]bool{"dedup": false, "dedup-topics": false, "dedup-serve": true} {
		cfg, err := m.pod(name).load(t)
		require.NoError(t, err, name)
		o := cfg.OIDC
		require.Equal(t, []bool{gets, gets, gets}, []bool{o.ClientSecret.File != "", o.SessionKey.File != "", o.CAFile != ""}, name)
	}
	require.Contains(t, output(t, template(t, threeAddresses, secrets)), "{port: 8443, protocol: TCP}")
	require.NotContains(t, output(t, template(t, threeAddresses, oidc+",config.http.oidc.session_key=hunter2")), "hunter2")
	refusal, err := template(t, threeAddresses, oidc).CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(refusal), "secrets.oidcSessionKey")
}

func TestOnlyPortForwardReachesAnAPIWithoutTokens(t *testing.T) {
	t.Parallel()
	for tokens, listen := range map[string]string{"": "127.0.0.1:8080", "logins": ":8080"} {
		text := output(t, template(t, threeAddresses, "--set=networkPolicy.enabled=true,monitoring.serviceMonitor=true,secrets.tokens.name="+tokens))
		cfg, err := decodeText(t, text).pod("dedup-serve").load(t)
		require.NoError(t, err)
		require.Equal(t, []string{listen, ":9090"}, []string{cfg.HTTP.Listen, cfg.HTTP.OpsListen})
		for _, way := range []string{"containerPort: 8080", "targetPort: http", "port: http"} {
			require.Equal(t, tokens != "", strings.Contains(text, way), way)
		}
	}
	const ownFile = "--set=pods.env[0].name=DEDUP_HTTP_TOKENS_FILE,pods.env[0].value=/vault/tokens.yaml"
	require.Contains(t, output(t, template(t, threeAddresses, ownFile)), "targetPort: http")
}
