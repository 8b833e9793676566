package auth_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/auth"
)

func sum(secret string) string {
	s := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(s[:])
}

func write(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func noon(day int) time.Time { return time.Date(2026, 12, day, 12, 0, 0, 0, time.UTC) }

func TestFind(t *testing.T) {
	t.Parallel()
	tokenSet, err := auth.Read(write(t, fmt.Sprintf(`# rotated on Monday
tokens:
  - {name: as4-gateway, sha256: %s, tenants: [acme, beta], roles: [register], rate: 500/s, expires: 2026-12-02T00:00:00Z}
  - {name: as4-gateway, sha256: "%s", tenants: [acme], roles: [register, read]}
  - {name: maria@hub, cert: "CN=maria, EDI", tenants: ["*"], roles: [read, operate, payload]}
`, sum("old"), sum("new"))))
	require.NoError(t, err)
	require.Equal(t, 2, tokenSet.Clients())

	old, err := tokenSet.Find("old", noon(1))
	require.NoError(t, err)
	require.Equal(t, "as4-gateway", old.Name)
	require.InDelta(t, 500, old.Rate, 0)
	require.True(t, old.MayTenant("beta"))
	require.False(t, old.MayTenant("gamma"))
	require.True(t, old.Is(auth.RoleRegister))
	require.False(t, old.Is(auth.RoleRead))
	_, one := old.OnlyTenant()
	require.False(t, one)

	fresh, err := tokenSet.Find("new", noon(3))
	require.NoError(t, err)
	require.Equal(t, "as4-gateway", fresh.Name, "two tokens of one client while it changes over")
	require.Zero(t, fresh.Rate)
	tenant, one := fresh.OnlyTenant()
	require.True(t, one)
	require.Equal(t, "acme", tenant)

	_, err = tokenSet.Find("old", noon(2))
	require.ErrorIs(t, err, auth.ErrExpired)
	for _, wrong := range []string{"", "ne", "new ", sum("new"), "CN=maria, EDI"} {
		_, err = tokenSet.Find(wrong, noon(1))
		require.ErrorIs(t, err, auth.ErrUnknown, wrong)
	}

	maria, err := tokenSet.FindCert("maria, EDI", noon(1))
	require.NoError(t, err)
	require.Equal(t, "maria@hub", maria.Name)
	require.True(t, maria.AllTenants())
	for _, wrong := range []string{"", "maria", "CN=maria, EDI"} {
		_, err = tokenSet.FindCert(wrong, noon(1))
		require.ErrorIs(t, err, auth.ErrUnknown, wrong)
	}
}

// TestEmptySecretOfACertificate: an entry of a certificate has no digest, and no
// secret may stand for it.
func TestEmptySecretOfACertificate(t *testing.T) {
	t.Parallel()
	tokenSet, err := auth.Read(write(t, `tokens: [{name: a, cert: "CN=a", tenants: [a], roles: [read]}]`))
	require.NoError(t, err)
	_, err = tokenSet.Find("", noon(1))
	require.ErrorIs(t, err, auth.ErrUnknown)
}

// TestProblems holds the whole text of a refusal: it is what a user reads.
func TestProblems(t *testing.T) {
	t.Parallel()
	name := write(t, `tokens:
  - {name: a/b, sha256: "hunter2", tenants: "acme", roles: [register, admin], rate: 500, expires: 01/03/2027}
  - {sha256: `+sum("x")+`, tenants: [acme], roles: [read]}
  - {name: b, tenants: [acme], roles: [read]}
  - {name: c, sha256: `+sum("x")+`, cert: "CN=c", tenants: [acme], roles: [read]}
  - {name: d, cert: "CN=d,O=hub", tenants: ["acme:as2"], roles: [], expire: never}
  - {name: e, name: f, sha256: `+sum("y")+`, roles: [read, read], rate: 0/s}
  - hunter3
  - {name: g, cert: "CN=g", roles: [read]}
  - {name: h, cert: "CN=h", tenants: []}
tenants: [x]
`)
	_, err := auth.Read(name)
	require.Error(t, err)
	require.NotContains(t, err.Error(), "hunter")
	want := strings.ReplaceAll(`F:2: tokens[0].name: "a/b": must be 1 to 64 letters, digits and . _ @ + -, starting with a letter or digit
F:2: tokens[0].sha256: must be 64 lower-case hexadecimal digits from dedup token hash, never the token itself
F:2: tokens[0].tenants: "acme": write a list: [a, b] of tenants, such as [acme, beta-*]; ["*"] for all
F:2: tokens[0].roles: ["register", "admin"]: "admin": no such role; choose from register, read, operate, payload, reject
F:2: tokens[0].rate: "500": must be a rate from 1/s to 1000000/s; omit it for no limit
F:2: tokens[0].expires: "01/03/2027": must be a time such as 2027-03-01T00:00:00Z; omit it for a token that does not expire
F:3: tokens[1].name: must be set: the client name stored with each registration
F:4: tokens[2]: needs sha256 of a bearer token (dedup token new makes one), cert of a client certificate, user from a trusted proxy, or group or claim from the identity provider
F:5: tokens[3].cert: cannot be combined with sha256; use two entries with the same name
F:6: tokens[4].cert: "CN=d,O=hub": must be only the certificate's common name, such as CN=as4-gateway
F:6: tokens[4].tenants: ["acme:as2"]: "acme:as2": write the tenant alone, as acme or acme-*; a flow is not part of it
F:6: tokens[4].roles: []: an empty list; choose from register, read, operate, payload, reject
F:6: tokens[4].expire: unknown key; expected one of name, sha256, cert, user, group, claim, tenants, roles, rate, expires
F:7: tokens[5].name: written twice in one section
F:7: tokens[5].roles: ["read", "read"]: "read": named twice
F:7: tokens[5].rate: "0/s": must be a rate from 1/s to 1000000/s; omit it for no limit
F:8: tokens[6]: not an entry; expected {name: …, sha256: …, tenants: […], roles: […]}
F:9: tokens[7].tenants: must be set: [acme, beta-*], or ["*"] for all tenants
F:10: tokens[8].tenants: []: an empty list; use [acme, beta-*], or ["*"] for all tenants
F:11: tenants: unknown key; expected tokens`, "F:", name+":")
	require.Equal(t, want, err.Error())
}

func TestRefusedFiles(t *testing.T) {
	t.Parallel()
	entry := "{name: a, sha256: " + sum("x") + ", tenants: [a], roles: [read]}"
	for text, why := range map[string]string{
		"":                                       ": no tokens; add an entry",
		"# nothing yet\n":                        ": no tokens; add an entry",
		"tokens:\n":                              ": no tokens; add an entry",
		"tokens: []\n":                           ": no tokens; add an entry",
		"tokens: {a: b}\n":                       ":1: tokens: not a list; expected one entry per line",
		"- a\n":                                  ":1: not a tokens file; expected tokens:",
		"tokens: [\n":                            ": not YAML: ",
		"tokens: []\n---\na: b\n":                ": more than one YAML document",
		"tokens: [" + entry + ", " + entry + "]": ":1: tokens[1].sha256: already used by tokens[0]",
		`tokens: [{name: a, cert: "CN=x", tenants: [a], roles: [read]}, {name: b, cert: "CN=x", tenants: [a], roles: [read]}]`: ":1: tokens[1].cert: already used by tokens[0]",
		"tokens: [" + strings.Repeat("a, ", 1001) + "]": ":1: tokens: 1001 entries; at most 1000",
		"tokens: [{name: , sha256: 1, tenants: a: b}]":  ": not YAML",
		"tokens: [{name: [a], sha256: ~}]":              "tokens[0].name: [\"a\"]: a list or section where one value is needed",
	} {
		_, err := auth.Read(write(t, text))
		require.ErrorContains(t, err, why, text)
	}
	_, err := auth.Read("/nowhere/tokens.yaml")
	require.EqualError(t, err, "/nowhere/tokens.yaml: no such file or directory")
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("tokens: [{name: a, sha256: " + sum("x") + ", tenants: [a], roles: [read], rate: 5/s, expires: 2027-03-01T00:00:00Z}]"))
	f.Add([]byte("tokens: &a [*a, {<<: *a}]\n"))
	f.Add([]byte(`tokens: [{name: a, cert: "CN=x", tenants: ["*"], roles: [read]}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		tokenSet, err := auth.Read(write(t, string(text)))
		require.Equal(t, tokenSet == nil, err != nil)
		if tokenSet != nil {
			_, err = tokenSet.Find("no such secret", noon(1))
			require.ErrorIs(t, err, auth.ErrUnknown)
		}
	})
}
