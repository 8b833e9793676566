package config_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestOIDC(t *testing.T) {
	t.Parallel()
	const (
		provider = "issuer: https://sso.invalid/realms/hub, client_id: dedup"
		browsers = provider + ", console_url: https://dedup.invalid"
	)
	tokens := "DEDUP_HTTP_TOKENS_FILE=" + write(t, "tokens: [{group: a, tenants: [acme], roles: [read]}]")
	load := func(settings string, env ...string) error {
		_, _, err := config.Load(write(t, "http: {oidc: {"+settings+"}}\n"), required(env...))
		return err
	}
	require.NoError(t, load(provider, tokens))
	require.NoError(t, load("issuer: 'http://127.0.0.1:8180', client_id: a", tokens))
	require.NoError(t, load(browsers+", session_key_file: "+write(t, strings.Repeat("k", 32)), tokens))
	require.NoError(t, load(browsers+", session_key_file: /nowhere", "DEDUP_HTTP_LISTEN="), "a filter without the API needs no files")
	require.ErrorContains(t, load(provider), "needs http.tokens_file")
	for settings, want := range map[string]string{
		"client_id: a":                "client_id: needs http.oidc.issuer",
		"issuer: https://sso.invalid": "needs http.oidc.client_id",
		"issuer: http://sso.invalid":  "must start with https://",
		"issuer: sso.invalid":         "iss claim",
		"issuer: https://sso.invalid/.well-known/openid-configuration": "iss claim",
		provider + ", console_url: dedup.invalid":                      "address at which browsers",
		provider + ", client_secret: hidden":                           "needs http.oidc.console_url",
		provider + ", ca_file: /nowhere":                               "/nowhere",
		browsers:                                                       "needs http.oidc.session_key_file",
		browsers + ", session_key: hidden":                             "at least 32",
		browsers + ", session_key_file: /nowhere":                      "/nowhere",
		browsers + ", session_key: hidden, session_key_file: /k":       "set only one",
	} {
		err := load(settings, tokens)
		require.ErrorContains(t, err, want, settings)
		require.NotContains(t, err.Error(), "hidden")
	}
}
