package connect_test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/dev/devservices/pki"
)

// handshake returns the name in the listener's certificate.
func handshake(t *testing.T, config *tls.Config, ca *pki.Authority, client *pki.Pair) (server string, shown tls.ConnectionState, err error) {
	t.Helper()
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM(ca.PEM))
	ours := &tls.Config{RootCAs: roots, ServerName: "localhost", MinVersion: tls.VersionTLS12}
	if client != nil {
		pair, err := tls.X509KeyPair(client.Certificate, client.Key)
		require.NoError(t, err)
		// Send it regardless of the CAs that the server lists.
		ours.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	var lc net.ListenConfig
	at, err := lc.Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = at.Close() }()
	done := make(chan error, 1)
	go func() {
		conn, err := (&tls.Dialer{Config: ours}).DialContext(t.Context(), "tcp", at.Addr().String())
		if err == nil {
			server = conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Subject.CommonName
			_, _ = conn.Write([]byte{1}) // TLS 1.3 reports a rejection after the handshake
			_ = conn.Close()
		}
		done <- err
	}()
	accepted, err := at.Accept()
	require.NoError(t, err)
	s := tls.Server(accepted, config)
	_, err = s.Read(make([]byte, 1))
	_ = s.Close()
	require.NoError(t, <-done)
	return server, s.ConnectionState(), err
}

func store(t *testing.T, dir string, p pki.Pair) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "key"), p.Key, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "cert"), p.Certificate, 0o600))
}

func issue(t *testing.T, ca *pki.Authority, name string) pki.Pair {
	t.Helper()
	p, err := ca.Issue(pki.Leaf{Name: name, Hosts: []string{"localhost"}})
	require.NoError(t, err)
	return p
}

func TestListenerRotates(t *testing.T) {
	t.Parallel()
	ca, err := pki.NewAuthority("hub")
	require.NoError(t, err)
	first, second := issue(t, ca, "first"), issue(t, ca, "second")
	dir := t.TempDir()
	store(t, dir, first)
	synctest.Test(t, func(t *testing.T) {
		var warned []error
		l := connect.Listener{CertFile: filepath.Join(dir, "cert"), KeyFile: filepath.Join(dir, "key")}
		config, err := l.Rotating(func(err error) { warned = append(warned, err) })
		require.NoError(t, err)
		ask := func() string {
			c, err := config.GetConfigForClient(nil)
			require.NoError(t, err)
			leaf, err := x509.ParseCertificate(c.Certificates[0].Certificate[0])
			require.NoError(t, err)
			return leaf.Subject.CommonName
		}
		require.Equal(t, "first", ask())

		require.NoError(t, os.WriteFile(filepath.Join(dir, "key"), second.Key, 0o600))
		<-time.After(time.Second)
		require.Equal(t, "first", ask(), "half of a rotation")
		<-time.After(time.Second)
		require.Equal(t, "first", ask())
		require.Len(t, warned, 1, "said once")
		store(t, dir, second)
		<-time.After(time.Second)
		require.Equal(t, "second", ask())
	})
}

func TestListenerAsksForCertificates(t *testing.T) {
	t.Parallel()
	ca, err := pki.NewAuthority("hub")
	require.NoError(t, err)
	other, err := pki.NewAuthority("other")
	require.NoError(t, err)
	dir := t.TempDir()
	store(t, dir, issue(t, ca, "server"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ca"), ca.PEM, 0o600))
	l := connect.Listener{CertFile: filepath.Join(dir, "cert"), KeyFile: filepath.Join(dir, "key"), ClientCAFile: filepath.Join(dir, "ca")}
	require.NoError(t, l.Check())
	require.NoError(t, l.CheckClientCA())
	config, err := l.Rotating(func(error) {})
	require.NoError(t, err)

	client := issue(t, ca, "as4-gateway")
	server, shown, err := handshake(t, config, ca, &client)
	require.NoError(t, err)
	require.Equal(t, "server", server)
	require.Equal(t, "as4-gateway", shown.VerifiedChains[0][0].Subject.CommonName)

	_, shown, err = handshake(t, config, ca, nil)
	require.NoError(t, err, "who has a token needs no certificate")
	require.Empty(t, shown.VerifiedChains)

	stranger := issue(t, other, "as4-gateway")
	_, shown, err = handshake(t, config, ca, &stranger)
	require.Error(t, err, "its name counts for nothing")
	require.Empty(t, shown.VerifiedChains)
}

func TestListenerFaults(t *testing.T) {
	t.Parallel()
	_, err := connect.Listener{CertFile: "/nowhere/cert", KeyFile: "/nowhere/key"}.Rotating(nil)
	require.EqualError(t, err, "certificate file /nowhere/cert: no such file or directory")
	require.ErrorContains(t, connect.Listener{ClientCAFile: "/nowhere/ca"}.CheckClientCA(), "CA file /nowhere/ca: no such file or directory")
	require.False(t, connect.Listener{}.Enabled())
}
