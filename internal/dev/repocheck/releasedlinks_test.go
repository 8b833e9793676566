package repocheck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLinksOfReleases: a released program or alert cannot be changed, so the
// pages and anchors that it prints must stay.
func TestLinksOfReleases(t *testing.T) {
	t.Parallel()
	checked := 0
	for l := range strings.Lines(readRoot(t, "internal/dev/repocheck/testdata/released-links.txt")) {
		target := strings.TrimSpace(l)
		if target == "" || strings.HasPrefix(target, "#") {
			continue
		}
		checked++
		if wrong := wrongReleasedLink(target); wrong != "" {
			t.Errorf("a release prints %s: %s", target, wrong)
		}
	}
	require.GreaterOrEqual(t, checked, 63, "the list only grows")

	for _, bad := range []string{"docs/no-such.md", "docs/runbook.md#no-such"} {
		require.NotEmpty(t, wrongReleasedLink(bad), bad)
	}
}

func wrongReleasedLink(target string) string {
	page, anchor, _ := strings.Cut(target, "#")
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		return "keep a page that points to the new place: " + err.Error()
	}
	if anchor != "" && !slices.Contains(headings(string(text)), anchor) {
		return `keep a heading with <a id="` + anchor + `"></a>`
	}
	return ""
}
