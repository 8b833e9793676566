package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/auth"
)

// TestTokenNew: the line that is printed is one that the tokens file takes, and
// the token is the one that it lets in.
func TestTokenNew(t *testing.T) {
	t.Parallel()
	o := call{}.run(t, "token", "new", "as4-gateway", "--tenants", "acme,beta-*", "--roles", "register,read", "--rate", "500/s", "--expires", "90d")
	require.Equal(t, exitDone, o.code, o.stderr)
	require.Empty(t, o.stderr)
	secret, line, two := strings.Cut(strings.TrimSuffix(o.stdout, "\n"), "\n")
	require.True(t, two)
	require.Len(t, secret, 43)
	require.NotContains(t, line, secret)

	file := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(file, []byte("tokens:\n"+line+"\n"), 0o600))
	book, err := auth.Read(file)
	require.NoError(t, err)
	c, err := book.Find(secret, time.Now())
	require.NoError(t, err)
	require.Equal(t, "as4-gateway", c.Name)
	require.True(t, c.MayTenant("beta-2"))
	require.False(t, c.MayTenant("gamma"))
	require.Equal(t, []auth.Role{auth.RoleRegister, auth.RoleRead}, c.Roles)
	require.InDelta(t, 500, c.Rate, 0)
	_, err = book.Find(secret, time.Now().Add(91*24*time.Hour))
	require.ErrorIs(t, err, auth.ErrExpired)

	hash := call{stdin: []byte(secret + "\n")}.run(t, "token", "hash")
	require.Equal(t, exitDone, hash.code, hash.stderr)
	require.Contains(t, line, `sha256: "`+strings.TrimSpace(hash.stdout)+`"`)
}

func TestTokenNewAsJSON(t *testing.T) {
	t.Parallel()
	o := call{}.run(t, "token", "new", "maria@hub", "--tenants", "*", "--roles", "read", "--expires", "2999-01-01T00:00:00+01:00", "-o", "json")
	require.Equal(t, exitDone, o.code, o.stderr)
	var l tokenLine
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &l))
	require.Equal(t, "2998-12-31T23:00:00Z", l.Expires)
	require.Equal(t, `  - {name: "maria@hub", sha256: "`+l.SHA256+`", tenants: ["*"], roles: [read], expires: 2998-12-31T23:00:00Z}`, l.Line)
	again := call{}.run(t, "token", "new", "maria@hub", "--tenants", "*", "--roles", "read", "-o", "json")
	require.NotContains(t, again.stdout, l.Token, "no token is made twice")
}

func TestTokenRefused(t *testing.T) {
	t.Parallel()
	for args, why := range map[string]string{
		"token":                                 "missing command; use one of hash, new",
		"token new":                             "accepts 1 arg(s), received 0",
		"token new a/b":                         `NAME "a/b": must be 1 to 64 letters`,
		"token new a":                           "--tenants is required",
		"token new a --tenants :x":              "--tenants: \":x\": write the tenant alone",
		"token new a --tenants x":               "--roles: an empty list; choose from register, read, operate, payload, reject",
		"token new a --tenants x --roles admin": "--roles: \"admin\": no such role",
		"token new a --tenants x --roles read --rate 5":                       `--rate "5": must be a rate`,
		"token new a --tenants x --roles read --expires never":                `--expires "never": write a time`,
		"token new a --tenants x --roles read --expires 2020-01-01T00:00:00Z": `--expires "2020-01-01T00:00:00Z": must be in the future`,
		"token hash secret": "unknown command \"secret\"",
	} {
		o := call{}.run(t, strings.Fields(args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, why, args)
		require.Empty(t, o.stdout, args)
	}
	for stdin, why := range map[string]string{"": "no token on stdin", "\n": "no token on stdin", "a b": "without spaces", strings.Repeat("a", 4097): "longer than 4096 bytes"} {
		o := call{stdin: []byte(stdin)}.run(t, "token", "hash")
		require.Equal(t, exitFailed, o.code)
		require.Contains(t, o.stderr, why)
	}
}

func TestTokenNewAddsItsEntry(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	args := strings.Fields("token new gateway --tenants * --roles read --add-to")
	old, rotated := call{}.run(t, append(args, file)...), call{}.run(t, append(args, file)...)
	set, err := auth.Read(file)
	require.NoError(t, err)
	for _, o := range []outcome{old, rotated} {
		_, err = set.Find(strings.TrimSpace(o.stdout), time.Now())
		require.NoError(t, err, o.stderr)
	}
	o := call{}.run(t, append(args, t.TempDir())...)
	require.Equal(t, exitFailed, o.code)
	require.Empty(t, o.stdout, "a token that would not work")
}
