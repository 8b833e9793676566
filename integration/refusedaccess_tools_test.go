//go:build tools

package integration

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"dedupledger/internal/devservices"
	"dedupledger/internal/devservices/pki"

	"github.com/stretchr/testify/require"
)

// TestSecuredCommands: every command that connects takes TLS and its login.
func TestSecuredCommands(t *testing.T) {
	t.Parallel()
	s := startSecured(t)
	b := newBundle(t, setup{Kafka: s.kafka.Addr(), Redis: s.redis.Addr(), Postgres: s.postgres.Postgres, Unprepared: true})
	s.setPasswords(t)
	cert, key := s.pairFiles(t, "owner", pki.Leaf{Name: devservices.RoleOwner})
	url, err := devservices.SecureURL(b.db.AppURL, devservices.RoleOwner, "sslmode", "verify-full", "sslrootcert", s.file("ca.crt"), "sslcert", cert, "sslkey", key)
	require.NoError(t, err)
	owner := []string{"DEDUP_POSTGRES_URL=" + url, "DEDUP_POSTGRES_PASSWORD_FILE=" + s.file("postgres")}
	b.command(t, owner, "migrate", "up")
	require.Contains(t, b.command(t, owner, "migrate", "status"), "applied")
	b.command(t, s.kafkaEnv(), append([]string{"topics", "ensure"}, b.raw...)...)

	r := b.try(t, append(owner, "DEDUP_POSTGRES_PASSWORD_FILE="+s.file("redis")), "migrate", "up")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stderr, "PostgreSQL refuses the login")
	r = b.try(t, append(s.kafkaEnv(), "DEDUP_KAFKA_SASL_PASSWORD_FILE="+s.file("redis")), "topics", "ensure")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stderr, `Kafka refuses the login of "dedup" by SCRAM-SHA-512`)

	for mechanism, user := range map[string]string{"PLAIN": "plain", "SCRAM-SHA-256": "short"} {
		s.write(t, user, []byte(extraPassword))
		b.command(t, append(s.kafkaEnv(), "DEDUP_KAFKA_SASL_MECHANISM="+mechanism, "DEDUP_KAFKA_SASL_USERNAME="+user,
			"DEDUP_KAFKA_SASL_PASSWORD_FILE="+s.file(user)), "topics", "ensure")
	}
	f := b.start(t, 0, s.env(t, b)...)
	b.produce(t, orders("acme:edifact", 0, 20)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
	s.requireNoSecret(t, f)
}

// TestRedisAccessRefused: the filter works without Redis, and says why it does.
func TestRedisAccessRefused(t *testing.T) {
	t.Parallel()
	authority := newAuthority(t, "services")
	certificate, err := devservices.IssueServer(authority)
	require.NoError(t, err)
	user := devservices.RedisUser{Name: secureUser, Password: "redis-secret", Rules: redisRules}
	r, err := shared.services.StartSecureRedis(t.Context(), devservices.RedisSecurity{Certificate: certificate, Users: []devservices.RedisUser{user}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.Close()) })
	dir := t.TempDir()
	right, wrong := filepath.Join(dir, "right.crt"), filepath.Join(dir, "wrong.crt")
	require.NoError(t, pki.WriteFile(right, authority.PEM))
	require.NoError(t, pki.WriteFile(wrong, newAuthority(t, "other").PEM))
	b := newBundle(t, setup{})
	refused := func(name, sentence string, env ...string) {
		t.Run(name, func(t *testing.T) {
			f := b.start(t, 0, append(env, "DEDUP_REDIS_ADDRS="+r.SecureAddr(), "DEDUP_REDIS_USERNAME="+secureUser, "DEDUP_REDIS_CIRCUIT_ERRORS=1")...)
			b.produce(t, orders("acme:edifact", len(b.books()), 5)...)
			b.awaitOutputs(t)
			until(t, sentence, func(ctx context.Context) (bool, error) {
				code, body, err := f.get(ctx, "/readyz")
				return code == 200 && strings.Contains(body, sentence), err
			})
			f.awaitLog(t, "Redis refuses the connection; continuing without the cache")
			f.term(t)
		})
	}
	const secret = "DEDUP_REDIS_PASSWORD=redis-secret"
	trusting := func(file string) []string {
		return []string{"DEDUP_REDIS_TLS_ENABLED=true", "DEDUP_REDIS_TLS_CA_FILE=" + file}
	}
	refused("wrong authority", "Redis's certificate is not signed by a CA in "+wrong, append(trusting(wrong), secret)...)
	refused("wrong password", `Redis refuses the login of \"dedup\"`, append(trusting(right), "DEDUP_REDIS_PASSWORD=wrong")...)
	refused("no TLS", "Redis closes each new connection", secret)
	expired, err := authority.Issue(pki.Leaf{Name: "server", Hosts: []string{"localhost", "127.0.0.1"}, Expired: true})
	require.NoError(t, err)
	require.NoError(t, r.SetCertificate(t.Context(), expired))
	refused("expired", "Redis's certificate is valid from", append(trusting(right), secret)...)
	b.check(t)
	b.checkStopped(t)
}
