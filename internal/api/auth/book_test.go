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

	"dedupledger/internal/api/auth"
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
	book, err := auth.Read(write(t, fmt.Sprintf(`# rotated on Monday
tokens:
  - {name: as4-gateway, sha256: %s, tenants: [acme, beta], roles: [register], rate: 500/s, expires: 2026-12-02T00:00:00Z}
  - {name: as4-gateway, sha256: "%s", tenants: [acme], roles: [register, read]}
  - {name: maria@hub, cert: "CN=maria, EDI", tenants: ["*"], roles: [read, operate, payload]}
`, sum("old"), sum("new"))))
	require.NoError(t, err)
	require.Equal(t, 2, book.Clients())

	old, err := book.Find("old", noon(1))
	require.NoError(t, err)
	require.Equal(t, "as4-gateway", old.Name)
	require.InDelta(t, 500, old.Rate, 0)
	require.True(t, old.MayTenant("beta"))
	require.False(t, old.MayTenant("gamma"))
	require.True(t, old.Is(auth.RoleRegister))
	require.False(t, old.Is(auth.RoleRead))
	_, one := old.OnlyTenant()
	require.False(t, one)

	fresh, err := book.Find("new", noon(3))
	require.NoError(t, err)
	require.Equal(t, "as4-gateway", fresh.Name, "two tokens of one client while it changes over")
	require.Zero(t, fresh.Rate)
	tenant, one := fresh.OnlyTenant()
	require.True(t, one)
	require.Equal(t, "acme", tenant)

	_, err = book.Find("old", noon(2))
	require.ErrorIs(t, err, auth.ErrExpired)
	for _, wrong := range []string{"", "ne", "new ", sum("new"), "CN=maria, EDI"} {
		_, err = book.Find(wrong, noon(1))
		require.ErrorIs(t, err, auth.ErrUnknown, wrong)
	}

	maria, err := book.FindCert("maria, EDI", noon(1))
	require.NoError(t, err)
	require.Equal(t, "maria@hub", maria.Name)
	require.True(t, maria.AllTenants())
	for _, wrong := range []string{"", "maria", "CN=maria, EDI"} {
		_, err = book.FindCert(wrong, noon(1))
		require.ErrorIs(t, err, auth.ErrUnknown, wrong)
	}
}

// TestEmptySecretOfACertificate: an entry of a certificate has no digest, and no
// secret may stand for it.
func TestEmptySecretOfACertificate(t *testing.T) {
	t.Parallel()
	book, err := auth.Read(write(t, `tokens: [{name: a, cert: "CN=a", tenants: [a], roles: [read]}]`))
	require.NoError(t, err)
	_, err = book.Find("", noon(1))
	require.ErrorIs(t, err, auth.ErrUnknown)
}

// TestProblems holds the whole text of a refusal: it is what a user reads.
func TestProblems(t *testing.T) {
	t.Parallel()
	name := write(t, `tokens:
  - {name: a/b, sha256: "hunter2", tenants: "acme", roles: [register, admin], rate: 500, expires: 2027-03-01}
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
	want := strings.ReplaceAll(`F:2: tokens[0].name: "a/b": write 1 to 64 letters, digits and . _ @ + -, the first a letter or digit
F:2: tokens[0].sha256: write 64 hexadecimal digits in lower case, as dedup token hash prints them; never the token itself
F:2: tokens[0].tenants: "acme": write a list: [a, b] of tenants, as [acme, beta-*]; ["*"] for all
F:2: tokens[0].roles: ["register", "admin"]: "admin": no such role; write some of register, read, operate, payload
F:2: tokens[0].rate: "500": write calls per second, as 500/s (1/s to 1000000/s); leave it out for no limit
F:2: tokens[0].expires: "2027-03-01": write a time, as 2027-03-01T00:00:00Z; leave it out for a token that does not expire
F:3: tokens[1].name: must be set: the client of what is registered with this token
F:4: tokens[2]: needs sha256 of a bearer token (dedup token new makes one), or cert of a client certificate
F:5: tokens[3].cert: set beside sha256; write two entries of one name
F:6: tokens[4].cert: "CN=d,O=hub": write the common name of the client's certificate alone, as CN=as4-gateway
F:6: tokens[4].tenants: ["acme:as2"]: "acme:as2": write the tenant alone, as acme or acme-*; a flow is not part of it
F:6: tokens[4].roles: []: an empty list; write some of register, read, operate, payload
F:6: tokens[4].expire: unknown key; known are name, sha256, cert, tenants, roles, rate, expires
F:7: tokens[5].name: written twice in one section
F:7: tokens[5].roles: ["read", "read"]: "read": named twice
F:7: tokens[5].rate: "0/s": write calls per second, as 500/s (1/s to 1000000/s); leave it out for no limit
F:8: tokens[6]: not an entry; write {name: …, sha256: …, tenants: […], roles: […]}
F:9: tokens[7].tenants: must be set: [acme, beta-*], or ["*"] for all tenants
F:10: tokens[8].tenants: []: an empty list; write [acme, beta-*], or ["*"] for all tenants
F:11: tenants: unknown key; known is tokens`, "F:", name+":")
	require.Equal(t, want, err.Error())
}

func TestRefusedFiles(t *testing.T) {
	t.Parallel()
	entry := "{name: a, sha256: " + sum("x") + ", tenants: [a], roles: [read]}"
	for text, why := range map[string]string{
		"":                                       ": no tokens; write tokens:",
		"# nothing yet\n":                        ": no tokens; write tokens:",
		"tokens:\n":                              ": no tokens; write tokens:",
		"tokens: []\n":                           ": no tokens; write tokens:",
		"tokens: {a: b}\n":                       ":1: tokens: not a list; write one entry a line",
		"- a\n":                                  ":1: not a tokens file; write tokens:",
		"tokens: [\n":                            ": not YAML: ",
		"tokens: []\n---\na: b\n":                ": more than one YAML document",
		"tokens: [" + entry + ", " + entry + "]": ":1: tokens[1].sha256: that of tokens[0], too",
		`tokens: [{name: a, cert: "CN=x", tenants: [a], roles: [read]}, {name: b, cert: "CN=x", tenants: [a], roles: [read]}]`: ":1: tokens[1].cert: that of tokens[0], too",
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
		book, err := auth.Read(write(t, string(text)))
		require.Equal(t, book == nil, err != nil)
		if book != nil {
			_, err = book.Find("no such secret", noon(1))
			require.ErrorIs(t, err, auth.ErrUnknown)
		}
	})
}
