package rules_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
)

func TestTenants(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		globs     string
		has, lack []string
		only      string
		all       bool
	}{
		{globs: "acme", has: []string{"acme"}, lack: []string{"beta", "acme2", "Acme", ""}, only: "acme"},
		{globs: "acme beta", has: []string{"acme", "beta"}, lack: []string{"gamma"}},
		{globs: "acme-*", has: []string{"acme-", "acme-test"}, lack: []string{"acme", "xacme-1"}},
		{globs: "{acme,beta}", has: []string{"acme", "beta"}, lack: []string{"acmebeta"}},
		{globs: "{acme}", has: []string{"acme"}, lack: []string{"beta"}, only: "acme"},
		{globs: "*", has: []string{"acme", "?"}, all: true},
		{globs: "acme *", has: []string{"acme", "beta"}, all: true},
		{globs: "?", has: []string{"a"}, lack: []string{"ab"}},
		{globs: "", lack: []string{"acme", ""}},
	} {
		got, err := rules.NewTenants(strings.Fields(c.globs)...)
		require.NoError(t, err, c.globs)
		for _, tenant := range c.has {
			require.True(t, got.Has(tenant), "%s has %s", c.globs, tenant)
		}
		for _, tenant := range c.lack {
			require.False(t, got.Has(tenant), "%s lacks %q", c.globs, tenant)
		}
		only, is := got.Only()
		require.Equal(t, c.only, only, c.globs)
		require.Equal(t, c.only != "", is, c.globs)
		require.Equal(t, c.all, got.All(), c.globs)
	}
}

func TestTenantsRefused(t *testing.T) {
	t.Parallel()
	for glob, why := range map[string]string{
		"acme:as2":              "write the tenant alone",
		"*:*":                   "write the tenant alone",
		"":                      "empty glob",
		"a b":                   "can never match",
		"{a,b":                  "braces",
		strings.Repeat("a", 41): "1 to 40 characters",
		"{a,}":                  "1 to 40 characters",
	} {
		_, err := rules.NewTenants(glob)
		require.ErrorContains(t, err, why, glob)
	}
}
