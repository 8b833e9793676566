//go:build tools

package integration

import (
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/pki"
)

func TestInitWithTLSAndLogins(t *testing.T) {
	t.Parallel()
	s := startSecured(t)
	b := newBundle(t, setup{Kafka: s.kafka.Addr(), Redis: s.redis.Addr(), Postgres: s.postgres.Postgres, Unprepared: true, Partitions: 1})
	s.setPasswords(t)
	as := func(role string) string {
		cert, key := s.pairFiles(t, role, pki.Leaf{Name: role})
		url, err := devservices.SecureURL(b.db.AppURL, role, "sslmode", "verify-full", "sslrootcert", s.file("ca.crt"), "sslcert", cert, "sslkey", key)
		require.NoError(t, err)
		return url
	}
	args := append(b.initArguments(t),
		"--kafka=SASL_SSL://"+s.kafka.SecureAddr(), "--set=kafka.tls.ca_file="+s.file("ca.crt"), "--set=kafka.sasl.mechanism=SCRAM-SHA-512",
		"--set=kafka.sasl.username="+secureUser, "--set=kafka.sasl.password_file="+s.file("kafka"),
		"--redis=rediss://"+secureUser+":"+s.passwords["redis"]+"@"+s.redis.SecureAddr(), "--set=redis.tls.ca_file="+s.file("ca.crt"),
		"--postgres="+as(devservices.RoleApp), "--set=postgres.password_file="+s.file("postgres"), "--postgres-owner="+as(devservices.RoleOwner))
	env := []string{"PGPASSWORD=" + s.passwords["postgres"]}

	wrong := b.try(t, env, slices.Concat(args, []string{"--set=kafka.sasl.password_file=" + s.file("redis"), "--set=redis.tls.ca_file="})...)
	require.Equal(t, 1, wrong.code)
	require.Contains(t, wrong.stderr, "Kafka refuses the login")
	require.Contains(t, wrong.stderr, "redis.tls.ca_file")
	require.NoFileExists(t, b.config)

	r := b.try(t, env, args...)
	require.Zero(t, r.code, r.stderr+r.stdout)
	for _, password := range s.passwords {
		require.NotContains(t, wrong.stderr+r.stderr+r.stdout, password)
	}
	require.NotContains(t, b.configText(t), s.passwords["postgres"])
	info, err := os.Stat(b.config)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())

	f := b.start(t, 0)
	b.produce(t, hubOrder("1", 5))
	b.check(t)
	f.term(t)
}
