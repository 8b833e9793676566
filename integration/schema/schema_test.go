package schema

import (
	_ "embed"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/migrations"
)

var rewrite = flag.Bool("rewrite", false, "write migrations/schema.sql anew")

// describeSQL reads the catalog, because pg_dump is not everywhere and its output changes with its version.
//
//go:embed describe.sql
var describeSQL string

const (
	file = "../../migrations/schema.sql"
	head = `-- Today's types, tables, indexes and triggers. Generated from a migrated database by ` + "`make generate`" + `.
-- It is for reading: README.md explains the columns, and current/ has the functions. Install with ` + "`dedup migrate up`" + `.
-- The month partitions are left out, with the index of payload hashes that each gets from current/upkeep.

`
)

func TestSchemaFile(t *testing.T) {
	services, err := devservices.StartEmbedded(t.Context(), devservices.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, services.Close()) }()

	url := services.Database.OwnerURL
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer conn.Close(t.Context())

	rows, err := conn.Query(t.Context(), describeSQL)
	require.NoError(t, err)
	objects, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(t, err)
	want := head + strings.Join(objects, "\n")

	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o600))
	}
	stored, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, want, string(stored), "migrations/schema.sql is out of date; run make generate")
}
