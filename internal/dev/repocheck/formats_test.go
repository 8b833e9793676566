package repocheck

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// TestFormatVersions generates the table of stored formats in docs/operator/upgrade.md.
func TestFormatVersions(t *testing.T) {
	t.Parallel()
	const page = "docs/operator/upgrade.md"
	table := "| Data | Newest version | Stored in |\n| --- | --- | --- |\n"
	for _, row := range [][3]string{
		{"PostgreSQL schema", newestMigration(t, "migrations/sql"), "`dedup_migration`"},
		{"Redis entries", constant(t, "ledger/hot", `compactVersion += (\d+)`), "Each value"},
		{"Offset markers", constant(t, "topics", `markerPrefix += "(\w+):"`), "The metadata of each committed offset"},
		{"[Keys](older-hubs.md#key-versions)", fmt.Sprintf("%d", msgkey.CurrentVersion()), "`dedup_meta`"},
		{"[Archive](../../internal/feature/archive/README.md#archive-format-1)", constant(t, "internal/feature/archive", `formatVersion += (\d+)`), "Each manifest"},
		{"Outbox schema", newestMigration(t, "outbox/migrations"), "`dedup_outbox_migration`"},
		{"Inbox schema", newestMigration(t, "inbox/migrations"), "`dedup_inbox_migration`"},
	} {
		table += "| " + strings.Join(row[:], " | ") + " |\n"
	}

	text := readRoot(t, page)
	written := regexp.MustCompile(`(?m)^\| Data \|.*\n(\|.*\n)+`).FindString(text)
	require.NotEmpty(t, written, "%s has no table of formats", page)
	if *rewrite {
		require.NoError(t, os.WriteFile(filepath.Join(root, page), []byte(strings.Replace(text, written, table, 1)), 0o600))
		return
	}
	require.Equal(t, table, written, "run make generate")
}

// newestMigration returns the number of the last SQL file in a folder.
func newestMigration(t *testing.T, folder string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, folder, "[0-9]*.sql"))
	require.NoError(t, err)
	require.NotEmpty(t, files, folder)
	number, _, _ := strings.Cut(filepath.Base(files[len(files)-1]), "_")
	return strings.TrimLeft(number, "0")
}

// constant reads the value of an unexported constant from its package's source.
func constant(t *testing.T, folder, declaration string) string {
	t.Helper()
	pattern := regexp.MustCompile(declaration)
	var values []string
	for _, f := range treeFiles(t, ".go") {
		if path.Dir(f.path) != folder {
			continue
		}
		if m := pattern.FindStringSubmatch(f.text); m != nil {
			values = append(values, m[1])
		}
	}
	require.Len(t, values, 1, "%s in %s", declaration, folder)
	return values[0]
}
