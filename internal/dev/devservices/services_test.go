package devservices

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func start(t *testing.T) *Services {
	t.Helper()
	s, err := Start(t.Context(), Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

func TestUnavailableNamesAllWays(t *testing.T) {
	t.Setenv(EnvKafka, "")
	t.Setenv(EnvRedis, "")
	t.Setenv(EnvServices, "")
	t.Setenv(EnvFolder, t.TempDir())
	t.Setenv("PATH", t.TempDir())
	_, err := Start(t.Context(), Options{})
	require.ErrorContains(t, err, "no ")
	require.ErrorContains(t, err, "DEDUP_TEST_")
	require.ErrorContains(t, err, "make services")
	var u *UnavailableError
	require.ErrorAs(t, err, &u)
}

func TestEnvironmentThatDoesNotAnswerIsAnError(t *testing.T) {
	port, err := FreePort()
	require.NoError(t, err)
	t.Setenv(EnvKafka, address(port))
	t.Setenv(EnvRedis, address(port))
	t.Setenv(EnvPostgres, "postgres://"+address(port))
	t.Setenv(EnvServices, "")
	_, err = Start(t.Context(), Options{})
	require.ErrorContains(t, err, "kafka from environment")
	require.ErrorContains(t, err, "redis from environment")
	require.ErrorContains(t, err, "postgres from environment")
}

func TestPassable(t *testing.T) {
	t.Parallel()
	dir := folder(t)
	require.True(t, passable(dir))
	require.NoError(t, os.Chmod(dir, 0o700))
	require.False(t, passable(dir))
	require.False(t, passable(filepath.Join(dir, "below")))
}

func folder(t *testing.T) string {
	t.Helper()
	dir, err := temporary("")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	return dir
}

func taken(t *testing.T) int {
	t.Helper()
	h, err := holdPort()
	require.NoError(t, err)
	t.Cleanup(h.release)
	return h.l.Addr().(*net.TCPAddr).Port
}

func ask(t *testing.T, url, q string) string {
	t.Helper()
	c, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer c.Close(t.Context())
	var v string
	require.NoError(t, c.QueryRow(t.Context(), q).Scan(&v))
	return v
}

func execute(t *testing.T, url, q string) string {
	t.Helper()
	c, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer c.Close(t.Context())
	tag, err := c.Exec(t.Context(), q)
	require.NoError(t, err)
	return tag.String()
}
