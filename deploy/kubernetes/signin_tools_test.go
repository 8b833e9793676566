//go:build tools

package kubernetes

import (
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
