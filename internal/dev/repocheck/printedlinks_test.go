package repocheck

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrongPrintedLinksAreFound(t *testing.T) {
	t.Parallel()
	require.Empty(t, wrongPrintedLink("docs/operator/runbook.md#down"))
	for _, bad := range []string{"docs/no-such.md", "docs/operator/runbook.md#no-such"} {
		require.NotEmpty(t, wrongPrintedLink(bad), bad)
	}
}

// wrongPrintedLink accepts only a link that leads straight to the answer.
func wrongPrintedLink(target string) string {
	page, anchor, _ := strings.Cut(target, "#")
	text, err := os.ReadFile(filepath.Join(root, page))
	switch {
	case err != nil:
		return err.Error()
	case anchor != "" && !slices.Contains(headings(string(text)), anchor):
		return page + ` needs a heading with <a id="` + anchor + `"></a>`
	}
	return ""
}

func TestPagesLieInTheirReadersFolder(t *testing.T) {
	t.Parallel()
	var atTheTop []string
	for _, d := range documents(t) {
		if path.Dir(d.name) == "docs" {
			atTheTop = append(atTheTop, path.Base(d.name))
		}
	}
	require.ElementsMatch(t, []string{"README.md", "glossary.md"}, atTheTop)
}

// TestLinksOfTheSource checks the pages that messages, help, alerts and comments name.
func TestLinksOfTheSource(t *testing.T) {
	t.Parallel()
	named := regexp.MustCompile(`\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?`)
	for _, f := range treeFiles(t, ".go", ".js", ".ts", ".sh", ".yml", ".yaml", ".json") {
		if strings.HasPrefix(f.path, "internal/dev/repocheck/") { // its negative controls
			continue
		}
		for _, target := range named.FindAllString(f.text, -1) {
			if wrong := wrongPrintedLink(target); wrong != "" {
				t.Errorf("%s names %s: %s", f.path, target, wrong)
			}
		}
	}
}
