package migrations_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/compat/released"
	"dedupledger/migrations"
)

const signaturesSQL = `
	select concat(proname, '(', pg_get_function_arguments(oid), ') ', pg_get_function_result(oid)) from pg_proc`

// schemaContract lists what a running program with the schema version $1 and the entry points $2
// relies on: their signatures, the fields of their types, the columns of tables, the columns that an
// insert must fill, and permission to start.
const schemaContract = `
	with columns as (
		select c.relname, c.relkind, a.* from pg_class c join pg_attribute a on a.attrelid = c.oid
		where c.relname ~ '^dedup_' and not c.relispartition and a.attnum > 0 and not a.attisdropped
		  and (c.relkind in ('r', 'p', 'v') or c.relkind = 'c' and strpos($2, c.relname) > 0))
	` + signaturesSQL + ` where proname ~ '^dedup_' and strpos($2, proname || '(') > 0
	union all
	select concat(relname, '.', attname, ' ', format_type(atttypid, atttypmod)) from columns
	union all
	select concat(relname, ' has ', count(*), ' fields') from columns
	where relkind = 'c' and relname <> 'dedup_line_2' -- programs fill up a line with nulls
	group by relname
	union all
	select concat(relname, ' requires ',
	              array_agg(attname order by attnum) filter (where attnotnull and not atthasdef and attidentity = ''))
	from columns group by relname
	union all
	select concat('runs_from admits the release: ', runs_from <= $1::bigint) from dedup_meta`

func TestEntryPointsKeepTheirSignatures(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	for name, signature := range released.Last().EntryPoints() {
		installed := column(t, conn, signaturesSQL+" where proname = $1", name)
		require.Equal(t, []string{signature}, installed, "a release calls %s; see current/README.md", name)
	}
}

// A release must work after each later migration, because each is a transaction of its own.
func TestMigrationsKeepTheReleasedSchema(t *testing.T) {
	t.Parallel()
	conn := connect(t, database(t)("dedup_owner"))
	contractOf := func(r released.Release) []string {
		signatures := slices.Collect(maps.Values(r.EntryPoints()))
		return column(t, conn, schemaContract, r.Schema, strings.Join(signatures, "\n"))
	}

	contracts := map[released.Release][]string{}
	brokenBy := func(sql string) (broken []string) {
		_, err := conn.Exec(t.Context(), sql)
		require.NoError(t, err)
		for r, contract := range contracts {
			now := contractOf(r)
			for _, item := range contract {
				if !slices.Contains(now, item) {
					broken = append(broken, r.Version+": "+item)
				}
			}
		}
		return broken
	}

	sources, err := migrations.Sources()
	require.NoError(t, err)
	for i, source := range sources {
		require.False(t, i > 0 && source.Version == sources[i-1].Version, "%s: the number is taken", source.Name)
		require.Empty(t, brokenBy(source.SQL), "%s breaks a release; see current/README.md", source.Name)
		for _, r := range released.All() {
			if r.Schema == source.Version {
				contracts[r] = contractOf(r)
			}
		}
	}
	require.Len(t, contracts, len(released.All()))

	for sql, breaks := range map[string]bool{
		"alter table dedup_gap add column optional integer not null default 0":      false,
		"drop function dedup_match_keys_1":                                          false,
		"alter type dedup_match_1 drop attribute matched":                           false,
		"drop function dedup_import_1":                                              true,
		"alter type dedup_line_1 add attribute extra text":                          true,
		"alter table dedup_gap rename column note to remark":                        true,
		"alter table dedup_gap add column mandatory integer not null":               true,
		fmt.Sprintf("update dedup_meta set runs_from = %d", released.V010.Schema+1): true,
	} {
		require.Equal(t, breaks, len(brokenBy("begin; "+sql)) > 0, sql)
		require.Empty(t, brokenBy("rollback"))
	}
}
