//go:build tools

package integration

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

// The deployment guide's SQL, run by an administrator who is no superuser. As on Azure,
// schema public does not belong to the database's owner.
func TestDeploySQLWithoutASuperuser(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/operator/deploy.md")
	require.NoError(t, err)
	_, script, _ := strings.Cut(string(page), "```sql\n")
	script, _, _ = strings.Cut(script, "```")
	database, schema, found := strings.Cut(script, `\connect`)
	require.True(t, found)

	pg, err := shared.services.StartReplicable(t.Context(), "shared_buffers=32MB") // native, so without passwords
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, pg.Close()) })
	as := func(role, db string) string {
		return "postgres://" + role + "@" + pg.Addr() + "/" + db + "?sslmode=disable"
	}
	psqlScript(t, as("postgres", "template1"), `create role provider; alter schema public owner to provider;
		revoke all on schema public from public; create role administrator login createrole createdb in role provider;`)

	psqlScript(t, as("administrator", "postgres"), database)
	require.ErrorContains(t, migrations.Up(t.Context(), as("dedup_owner", "dedup"), migrations.Options{}), "grant all on schema public to dedup_owner")
	psqlScript(t, as("administrator", "postgres"), `\connect`+schema)
	require.NoError(t, migrations.Up(t.Context(), as("dedup_owner", "dedup"), migrations.Options{}))
	require.NoError(t, cold.Probe(t.Context(), cold.Config{URL: as("dedup_app", "dedup")}))
}
