//go:build tools

package integration

import (
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/installation"
	"dedupledger/internal/dev/devservices"
)

// TestSecretsRotated: under load every secret is replaced, on the servers and in
// the files, in the order of docs/operator/routine-work.md. Connections age and are cut. The
// filter is never restarted, loses nothing and doubles nothing.
func TestSecretsRotated(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	s := startSecured(t)
	b := s.bundle(t)
	// With lifetimes of a second, a busy machine would do nothing but handshakes.
	f := b.start(t, 0, append(s.env(t, b), patient, "DEDUP_REDIS_CIRCUIT_ERRORS=1", "DEDUP_REDIS_CIRCUIT_OPEN=200ms",
		"DEDUP_KAFKA_CONNECTION_LIFETIME=10s", "DEDUP_POSTGRES_POOL_LIFETIME=10s", "DEDUP_PROCESSOR_BATCH_RECORDS=100")...)
	facts := s.redisAdmin(t)
	l := b.startLoad(t, rng, "r", 8)
	l.passMore(t, 200)
	// A connection may open for any reason, but so far only its age can make one refuse a request.
	f.awaitMetric(t, "kafka_write_errors_total", nil, func(n float64) bool { return n >= 5 })

	s.rotateAuthority(t)
	aged, err := f.metric(t.Context(), "kafka_write_errors_total")
	require.NoError(t, err)
	f.awaitMetric(t, "kafka_write_errors_total", nil, func(n float64) bool { return n >= aged+5 })
	f.awaitReady(t)
	l.passMore(t, 300)
	s.rotatePasswords(t, f, l)
	s.cut(t)
	l.passMore(t, 300)

	require.NoError(t, facts.FlushAll(t.Context()).Err())
	l.passMore(t, 300)
	b.awaitFacts(t, facts, 1)
	f.awaitReady(t)
	l.end(t)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
	s.requireNoSecret(t, f)
}

func TestATakeoverAsksWithTheClientCertificate(t *testing.T) {
	t.Parallel()
	s := startSecured(t)
	b := s.bundle(t)
	text := strings.TrimPrefix(s.postgresEnv(t, b, devservices.RoleApp)[0], "DEDUP_POSTGRES_URL=")
	address, err := url.Parse(text)
	require.NoError(t, err)
	password, err := os.ReadFile(s.file("postgres"))
	require.NoError(t, err)
	address.User = url.UserPassword(devservices.RoleApp, strings.TrimSpace(string(password)))

	login := installation.Login(func() (string, error) { return address.String(), nil })
	home, err := login.Home(t.Context(), address.Host+address.Path)
	require.NoError(t, err)
	require.NotNil(t, home)
}
