package config_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestHostLists(t *testing.T) {
	t.Parallel()
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("hunter2"), 0o600))
	for _, hosts := range []string{"a:5432,b", "[::1]:1,[::1]:2", "a,[::1]", "a:1,b:2", "%2Frun%2Fpostgresql", ""} {
		withPassword := "postgres://me:hunter2@" + hosts + "/db"
		c, _, err := config.Load("", []string{"DEDUP_POSTGRES_URL=postgres://me@" + hosts + "/db", "DEDUP_POSTGRES_PASSWORD_FILE=" + password}, "postgres.url")
		require.NoError(t, err, hosts)
		url, err := c.Postgres.ConnString()
		require.NoError(t, err)
		require.Equal(t, withPassword, url.Reveal())

		_, _, err = config.Load("", []string{"DEDUP_POSTGRES_URL=" + withPassword + "?sslmode=verify", "DEDUP_POSTGRES_PASSWORD_FILE=" + password}, "postgres.url")
		require.ErrorContains(t, err, "conflicts with the password")
		require.ErrorContains(t, err, "sslmode=verify:")
		require.NotContains(t, err.Error(), "hunter2")
	}
	for _, hosts := range []string{"a:x,b", "a:x,b:1", "[::1,b", "a b,c"} {
		_, _, err := config.Load("", []string{"DEDUP_POSTGRES_URL=postgres://me@" + hosts + "/db"}, "postgres.url")
		require.ErrorContains(t, err, "write postgres://", hosts)
	}
}
