package migrations_test

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

// The hosts are never contacted.
func TestRDSProxyIsRecognizedByName(t *testing.T) {
	t.Parallel()
	for url, deferred := range map[string]bool{
		"hub.proxy-c1d2.eu-west-1.rds.amazonaws.com/d?":                       true,
		"ro.endpoint.proxy-c1d2.eu-west-1.rds.amazonaws.com/d?":               true,
		"hub.proxy-c1d2.eu-west-1.rds.amazonaws.com/d?startup_parameters=on&": false,
		"proxy-db.c1d2.eu-west-1.rds.amazonaws.com/d?":                        false,
		"db/d?startup_parameters=off&":                                        true,
		"db/d?":                                                               false,
	} {
		c, err := pgx.ParseConfig("postgres://me@" + url + "jit=off&application_name=a")
		require.NoError(t, err)
		require.NoError(t, migrations.AdaptToProxy(c))
		require.Equal(t, deferred, c.AfterConnect != nil, url)
		require.Equal(t, deferred, c.RuntimeParams["jit"] == "", url)
		require.Equal(t, "a", c.RuntimeParams["application_name"])
		require.NotContains(t, c.RuntimeParams, "startup_parameters")
	}
}
