package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/pki"
)

// pairFiles writes a certificate of the clients' authority.
func (s *secured) pairFiles(t *testing.T, name string, l pki.Leaf) (cert, key string) {
	t.Helper()
	pair, err := s.clients.Issue(l)
	require.NoError(t, err)
	cert, key, err = pair.Write(s.dir, name)
	require.NoError(t, err)
	return cert, key
}

// plainPostgres is the run's own server, which has no TLS, as one with TLS would
// be named.
func plainPostgres(t *testing.T, s *secured) string {
	t.Helper()
	url, err := devservices.SecureURL(shared.services.PostgresURL, devservices.RoleApp, "sslmode", "verify-full", "sslrootcert", s.file("ca.crt"))
	require.NoError(t, err)
	return url
}
