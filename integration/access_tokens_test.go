package integration

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices/pki"
	"dedupledger/internal/dev/hung"
)

// tokenEntry is a line of a tokens file.
func tokenEntry(name, secret, tenants, roles string) string {
	sum := sha256.Sum256([]byte(secret))
	return fmt.Sprintf("  - {name: %s, sha256: %q, tenants: %s, roles: %s}\n", name, hex.EncodeToString(sum[:]), tenants, roles)
}

// writeTokens writes a tokens file, "" for a new one.
func writeTokens(t *testing.T, name string, entries ...string) string {
	t.Helper()
	if name == "" {
		name = filepath.Join(t.TempDir(), "tokens.yaml")
	}
	require.NoError(t, os.WriteFile(name+".new", []byte("tokens:\n"+strings.Join(entries, "")), 0o600))
	require.NoError(t, os.Rename(name+".new", name)) // a server never reads half of it
	return name
}

// awaitVerdict asks about a key until the answer is that.
func (f *filter) awaitVerdict(t *testing.T, token, scope, key, want string) {
	t.Helper()
	last := ""
	f.await(t, func() string { return "the answer is " + last + ", not " + want }, func() bool {
		last = f.check(t, token, scope, key, shaOne).verdict()
		return last == want
	})
}

// TestTokensAreReadAgain: a token is added, rotated and taken away without a restart,
// and a broken file takes nobody's away.
func TestTokensAreReadAgain(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	one := tokenEntry("as4-gateway", "one", "[acme]", "[register]")
	file := writeTokens(t, "", one)
	f := b.serve(t, "DEDUP_HTTP_TOKENS_FILE="+file)
	require.Equal(t, "NEW", f.check(t, "one", "as4", "k", shaOne).verdict())
	for token, want := range map[string]string{"": "auth.missing", "two": "auth.invalid"} {
		a := f.check(t, token, "as4", "k", shaOne)
		require.Equal(t, http.StatusUnauthorized, a.status)
		require.Equal(t, want, a.verdict())
	}
	a := f.check(t, "one", "beta:as4", "k", shaOne)
	require.Equal(t, http.StatusForbidden, a.status)
	require.Equal(t, "scope.forbidden", a.verdict())

	writeTokens(t, file, one, tokenEntry("as4-gateway", "two", "[acme]", "[register]"), tokenEntry("auditor", "three", `["*"]`, "[read]"))
	f.awaitVerdict(t, "two", "as4", "k2", "NEW")
	b.storedFacts(t, redisClient(t, shared.services.RedisAddr), 2) // or the first fact may answer behind a repeat that PostgreSQL counted
	require.Equal(t, "SEEN 1", f.check(t, "one", "as4", "k2", shaOne).verdict())
	require.Equal(t, "auth.role", f.check(t, "three", "acme:as4", "k", shaOne).verdict())

	require.NoError(t, os.WriteFile(file, []byte("tokens:\n  - {name: as4-gateway}\n"), 0o600))
	f.awaitLog(t, "previous tokens stay active")
	require.Equal(t, "SEEN 2", f.check(t, "two", "as4", "k2", shaOne).verdict())
	writeTokens(t, file, tokenEntry("as4-gateway", "two", "[acme]", "[register]"))
	f.awaitVerdict(t, "one", "as4", "k", "auth.invalid")
	require.Equal(t, "SEEN 3", f.check(t, "two", "as4", "k2", shaOne).verdict())
	f.term(t)
	log, err := os.ReadFile(f.log)
	require.NoError(t, err)
	require.NotContains(t, string(log), "hdr:k", "no key is logged")
}

// TestServeTLS: by TLS alone, with a certificate in the place of a token; both are
// rotated under it.
func TestServeTLS(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	ca, other := newAuthority(t, "hub"), newAuthority(t, "other")
	dir := t.TempDir()
	issue := func(by *pki.Authority, name string) pki.Pair {
		p, err := by.Issue(pki.Leaf{Name: name, Hosts: []string{"127.0.0.1"}})
		require.NoError(t, err)
		return p
	}
	keep := func(p pki.Pair) {
		for name, text := range map[string][]byte{"server.key": p.Key, "server.crt": p.Certificate, "ca.crt": ca.PEM} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
		}
	}
	keep(issue(ca, "first"))
	tokens := writeTokens(t, "", tokenEntry("maria", "s3cret", `["*"]`, "[register]"),
		"  - {name: as4-gateway, cert: CN=gw.hub.example, tenants: [acme], roles: [register]}\n")
	f := b.launchServe(t, "DEDUP_HTTP_TOKENS_FILE="+tokens, "DEDUP_HTTP_TLS_CERT_FILE="+filepath.Join(dir, "server.crt"),
		"DEDUP_HTTP_TLS_KEY_FILE="+filepath.Join(dir, "server.key"), "DEDUP_HTTP_TLS_CLIENT_CA_FILE="+filepath.Join(dir, "ca.crt"))
	plain := f.url
	f.url = strings.Replace(f.url, "http://", "https://", 1)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM(ca.PEM))
	as := func(p *pki.Pair) {
		config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
		if p != nil {
			pair, err := tls.X509KeyPair(p.Certificate, p.Key)
			require.NoError(t, err)
			config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
		}
		f.http = &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}, Timeout: hung.Limit}
	}
	as(nil)
	f.awaitReady(t)
	require.Equal(t, "auth.missing", f.check(t, "", "acme:as4", "k", shaOne).verdict())
	require.Equal(t, "NEW", f.check(t, "s3cret", "acme:as4", "k", shaOne).verdict())
	b.storedFacts(t, redisClient(t, shared.services.RedisAddr), 1) // or the first fact may answer behind a repeat that PostgreSQL counted
	gateway := issue(ca, "gw.hub.example")
	as(&gateway)
	require.Equal(t, "SEEN 1", f.check(t, "", "as4", "k", shaOne).verdict(), "its one tenant completes the scope")
	require.Equal(t, "scope.forbidden", f.check(t, "", "beta:as4", "k", shaOne).verdict())
	nobody := issue(ca, "nobody.hub.example")
	as(&nobody)
	require.Equal(t, "auth.invalid", f.check(t, "", "as4", "k", shaOne).verdict())
	stranger := issue(other, "gw.hub.example")
	as(&stranger)
	_, err := f.post(t.Context(), checkPath, "", map[string]any{"scope": "as4", "key": "k", "payloadSha256": shaOne})
	require.Error(t, err, "a certificate of another authority ends the connection")
	code, _, err := (&filter{url: plain, http: f.http}).get(t.Context(), "/healthz")
	require.True(t, err != nil || code == http.StatusBadRequest, "without TLS nothing is served")

	keep(issue(ca, "second"))
	as(nil)
	f.await(t, func() string { return "the certificate stays the first" }, func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
		defer cancel()
		conn, err := (&tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}).DialContext(ctx, "tcp", strings.TrimPrefix(plain, "http://"))
		if err != nil {
			return false
		}
		defer func() { _ = conn.Close() }()
		secure, is := conn.(*tls.Conn)
		return is && secure.ConnectionState().PeerCertificates[0].Subject.CommonName == "second"
	})
	require.Equal(t, "SEEN 2", f.check(t, "s3cret", "acme:as4", "k", shaOne).verdict())
	f.term(t)
}
