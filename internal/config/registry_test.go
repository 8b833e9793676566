package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

func TestSchemaRegistrySettings(t *testing.T) {
	t.Parallel()
	for text, why := range map[string]string{
		"{url: 'registry:8081'}":                              "write one URL",
		"{url: 'https://me:hunter2@registry'}":                "schema_registry.username",
		"{url: 'http://registry', tls: {ca_file: ca.pem}}":    "https://",
		"{url: 'https://registry', tls: {ca_file: none.pem}}": "schema_registry.tls.ca_file",
		"{url: 'https://registry', password: hunter2}":        "must be set with a password",
		"{username: me}": "without schema_registry.url",
	} {
		_, _, err := config.Load(write(t, "schema_registry: "+text), required())
		require.ErrorContains(t, err, why, text)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestFixedScopesAndAvroAreKeyRules(t *testing.T) {
	t.Parallel()
	fingerprint := func(text string) string {
		c, _, err := config.Load(write(t, text), required())
		require.NoError(t, err)
		return rules.KeyRules(c.InputKeyRules()).Fingerprint()
	}
	released := rules.KeyRules{{Set: map[string][]string{"scope_from": {"key"}}}, {Set: map[string][]string{"header_names": nil}}}
	require.Equal(t, released.Fingerprint(), fingerprint(`topics: {tenant_from_topic: '^raw-ingest\.(a)'}`))
	require.Equal(t, fingerprint("schema_registry: {url: 'http://a'}"), fingerprint("schema_registry: {url: 'http://b'}"))
	all := map[string]bool{released.Fingerprint(): true}
	for _, text := range []string{
		"schema_registry: {url: 'http://a'}", "topics: {scopes: {shop.orders: 'a:b'}}", "topics: {scopes: {shop.orders: 'a:c'}}",
		"topics: {scope_from: [topic]}", `topics: {scope_from: [topic], tenant_from_topic: '^raw-ingest\.(a)'}`,
	} {
		require.False(t, all[fingerprint(text)], text)
		all[fingerprint(text)] = true
	}
}
