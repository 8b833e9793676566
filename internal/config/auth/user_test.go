package auth

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

const userEntry = "  - {name: sso, user: maria@hub, tenants: [acme], roles: [read]}\n"

func TestProxySignsInListedUsers(t *testing.T) {
	t.Parallel()
	const proxy = "192.0.2.1:4000"
	f, _, _ := opened(t, append(tokens("one"), userEntry...))
	a := &Authenticator{File: f, UserHeader: "X-User", Proxies: []netip.Prefix{netip.MustParsePrefix("192.0.2.1/32")}}
	name := func(from, authorization string, users ...string) string {
		r := call(from, authorization)
		r.Header["X-User"] = users
		c, err := a.Authenticate(r)
		require.Equal(t, c.Name == "", err != nil)
		return c.Name
	}
	require.Equal(t, "sso", name(proxy, "", "maria@hub"))
	require.Equal(t, "one", name(proxy, "Bearer one", "maria@hub"))
	require.Empty(t, name("192.0.2.2:4000", "", "maria@hub"), "not from the proxy")
	require.Empty(t, name(proxy, "", "other"))
	require.Empty(t, name(proxy, "", ""))
	require.Empty(t, name(proxy, "", "maria@hub", "other"))
	require.Empty(t, name(proxy, "Bearer maria@hub"))
	require.Equal(t, "sso", name(proxy, "Basic eDp5", "maria@hub"))
	require.Empty(t, name("192.0.2.2:4000", "Basic eDp5", "maria@hub"))
	require.Empty(t, name(proxy, "Bearer wrong", "maria@hub"))

	r := call(proxy, "Bearer one")
	r.Header["X-User"] = []string{"forged", "maria@hub"}
	c, err := a.Authenticate(r)
	require.NoError(t, err)
	require.Empty(t, c.Person, "a repeated header names no actor")
}

func TestInvalidUserEntries(t *testing.T) {
	t.Parallel()
	for entries, want := range map[string]string{
		userEntry + userEntry:                  "already used",
		`  - {name: a, user: ""}`:              "tokens[0].user",
		`  - {name: a, user: b, cert: "CN=b"}`: "cannot be combined",
	} {
		_, err := parse("tokens.yaml", []byte("tokens:\n"+entries))
		require.ErrorContains(t, err, want)
	}
}
