//go:build tools && releases

package integration

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func TestArchiveOfTheReleaseIsContinued(t *testing.T) {
	t.Parallel()
	forEachReleaseFrom(t, released.V020, continueArchive)
}

func continueArchive(t *testing.T, r released.Release) {
	b := newReleasedBundle(t, r, setup{Partitions: 1})
	b.addTodaysNames(t)
	env := b.archiveSettings(t)
	old := func(args ...string) string {
		b.awaitArchiverGone(t)
		return b.releasedCommand(t, r, env, args...)
	}
	current := func(args ...string) string {
		b.awaitArchiverGone(t)
		return b.command(t, env, args...)
	}
	b.addOldMonth(t, "2019-03")
	old("archive", "run")
	old("tenant", "erase", "gone", "--reason", "contract ended")
	b.addOldMonth(t, "2019-04")
	old("archive", "run", "--keep-online")
	head := regexp.MustCompile(`[0-9a-f]{64}`).FindString(old("archive", "verify"))
	const columns = `select count(*) from information_schema.columns where table_name in ('dedup_ledger', 'dedup_sighting')`
	before, manifests := ask[int](t, b, columns), "6"
	b.upgrade(t)
	if ask[int](t, b, columns) > before {
		manifests = "7" // the release's export of 2019-04 will be replaced
	}

	t.Log("the current program verifies and continues it")
	current("archive", "verify", "--head", head)
	require.Regexp(t, "2019-04 +archived +3", current("archive", "run"))

	t.Log("a hold covers the release's months")
	current("tenant", "hold", "acme", "--reason", "case 4711")
	b.addOldMonth(t, "2019-05")
	current("archive", "run")
	current("archive", "verify")
	current("archive", "restore", "--month", "2019-04")
	b.awaitArchiverGone(t)
	refused := b.try(t, env, "tenant", "erase", "acme", "--reason", "mistake")
	require.NotZero(t, refused.code)
	require.Regexp(t, "acme is .*hold", refused.stderr)

	b.addOldMonth(t, "2019-06")
	require.Regexp(t, "archived first +1", current("tenant", "erase", "beta", "--keep-archive", "--reason", "contract ended"))
	current("archive", "run")
	require.Contains(t, current("archive", "expire", "--reason", "yearly"), "No month expired")
	current("tenant", "hold", "acme", "--release", "--reason", "case closed")

	t.Log("the catalog is lost and adopted")
	b.asOwner(t, "delete from dedup_archive_file; delete from dedup_archive")
	require.Contains(t, b.try(t, env, "archive", "list").stderr, "the list is incomplete")
	require.Regexp(t, "adopted +"+manifests+" manifests", current("archive", "adopt", "--reason", "restored"))
	require.Regexp(t, "0 +0 +0", current("archive", "repair"))
	require.Regexp(t, "files +0", current("archive", "forget", "--dry-run"))
	current("archive", "verify", "--head", head)
	api := b.serve(t, append(env, "DEDUP_HTTP_SEARCH_TIMEOUT=1m")...)
	for _, month := range []string{"2019-03", "2019-04", "2019-05", "2019-06"} {
		found := b.command(t, api.server(), "search", "hdr:"+month, "--archive", "-o", "jsonl")
		for tenant, rows := range map[string]int{"acme": 1, "beta": 1, "gone": map[bool]int{true: 1}[month > "2019-03"]} {
			require.Len(t, regexp.MustCompile(`(?m)^.*"`+tenant+`:rest"`).FindAllString(found, -1), rows, "%s in %s", tenant, month)
		}
	}
}
