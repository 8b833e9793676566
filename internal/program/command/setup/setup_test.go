package setup

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestKafkaAddresses(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Settings{
		"kafka":                    {"kafka.brokers": "kafka:9092"},
		" a:1, b ,\r\n":            {"kafka.brokers": "a:1,b:9092"},
		"::1 [::1] [::1]:7":        {"kafka.brokers": "[::1]:9092,[::1]:9092,[::1]:7"},
		"PLAINTEXT://a:1/":         {"kafka.brokers": "a:1"},
		"SASL_SSL://a:1,ssl://b:2": {"kafka.brokers": "a:1,b:2", "kafka.tls.enabled": "true"},
	} {
		s := Settings{}
		require.NoError(t, s.Kafka(text, Settings{"kafka.sasl.mechanism": "PLAIN"}), text)
		require.Equal(t, want, s, text)
	}
}

func TestRedisAddresses(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Settings{
		"a,b:7000":                {"redis.addrs": "a:6379,b:7000"},
		"redis://a/0":             {"redis.addrs": "a:6379"},
		"redis://50%@a":           {"redis.addrs": "a:6379", "redis.password": "50%"},
		"redis://me:p%2Cw@a":      {"redis.addrs": "a:6379", "redis.username": "me", "redis.password": "p,w"},
		"rediss://:x/+@y=@a:6380": {"redis.addrs": "a:6380", "redis.password": "x/+@y=", "redis.tls.enabled": "true"},
	} {
		s := Settings{}
		require.NoError(t, s.Redis(text), text)
		require.Equal(t, want, s, text)
	}
}

func TestPostgresAddresses(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"me@db/dedup\n":                                          "postgres://me@db/dedup",
		"postgresql+psycopg://me:p@w@db:1/dedup":                 "postgresql://me:p%40w@db:1/dedup",
		"postgres://a:5432,b/dedup":                              "postgres://a:5432,b/dedup",
		"postgres://[::1]:1,[::1]:2/dedup":                       "postgres://[::1]:1,[::1]:2/dedup",
		"postgres://a:1,b:2/dedup?sslrootcert=system":            "postgres://a:1,b:2/dedup?sslrootcert=system",
		"jdbc:postgresql://db/dedup?user=me&password=p&ssl=true": "postgresql://me:p@db/dedup?sslmode=verify-full",
		`host=db dbname = dedup user=me password='a \'+/'`:       "postgres://me:a%20%27+%2F@db:5432/dedup",
		"host=/run/postgresql dbname=dedup":                      "postgres:///dedup?host=/run/postgresql",
	} {
		got, err := PostgresURL(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
	}
}

func TestTheFileIsPrivateAndKeepsEveryValue(t *testing.T) {
	t.Parallel()
	const password = "'a: #b\n\"ü\\"
	s := Settings{"kafka.brokers": "[::1]:1,b:2", "redis.password": password}
	require.NoError(t, s.Set("postgres.password_file=pg"))
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, s.Write(file, nil))
	require.ErrorIs(t, Settings{}.Write(file, nil), fs.ErrExist)

	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, fs.FileMode(0o600), info.Mode())
	cfg, _, err := config.Load(file, nil, "kafka.brokers")
	require.NoError(t, err)
	require.Len(t, cfg.Places, len(s))
	require.Equal(t, []string{"[::1]:1", "b:2"}, cfg.Kafka.Brokers)
	require.Equal(t, password, cfg.Redis.Password.Inline.Reveal())
	require.True(t, filepath.IsAbs(cfg.Postgres.Password.File))

	s["log.level"], s["kafka.group"], s["redis.password"] = "info", "other", "other"
	require.Equal(t, []string{"kafka.group", "redis.password"}, config.Overridden(file, s.Environ()))
}
