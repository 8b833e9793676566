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

// pointerTitle begins a page that stays only because a release prints its path.
const pointerTitle = "# Moved\n"

func releasedLinks(t *testing.T) []string {
	t.Helper()
	var all []string
	for l := range strings.Lines(readRoot(t, "internal/dev/repocheck/testdata/released-links.txt")) {
		if target := strings.TrimSpace(l); target != "" && !strings.HasPrefix(target, "#") {
			all = append(all, target)
		}
	}
	require.GreaterOrEqual(t, len(all), 63, "the list only grows")
	return all
}

// TestLinksOfReleases: a released program or alert cannot be changed, so each
// link that it prints must lead to the answer, or to a pointer that does.
func TestLinksOfReleases(t *testing.T) {
	t.Parallel()
	for _, target := range releasedLinks(t) {
		if wrong := wrongReleasedLink(target); wrong != "" {
			t.Errorf("a release prints %s: %s", target, wrong)
		}
	}
	for _, bad := range []string{"docs/no-such.md", "docs/runbook.md#no-such", "docs/operator/runbook.md#no-such"} {
		require.NotEmpty(t, wrongReleasedLink(bad), bad)
	}
}

func wrongReleasedLink(target string) string {
	page, anchor, _ := strings.Cut(target, "#")
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		return "keep a page that points to the new place: " + err.Error()
	}
	section, pointer := strings.CutPrefix(string(text), pointerTitle)
	if !pointer {
		return wrongCurrentLink(target)
	}
	if anchor != "" {
		_, section, _ = strings.Cut(section, "\n## "+anchor+"\n")
	}
	section, _, _ = strings.Cut(section, "\n## ")
	onward := link.FindStringSubmatch(section)
	switch {
	case onward == nil:
		return "the pointer needs a section of that name, with a link"
	case anchor != "" && !strings.Contains(onward[1], "#"):
		return "the pointer must name a heading, not only a page"
	}
	return wrongCurrentLink(path.Join(path.Dir(page), onward[1]))
}

// wrongCurrentLink accepts only a link that leads straight to the answer.
func wrongCurrentLink(target string) string {
	page, anchor, _ := strings.Cut(target, "#")
	text, err := os.ReadFile(filepath.Join(root, page))
	switch {
	case err != nil:
		return err.Error()
	case strings.HasPrefix(string(text), pointerTitle):
		return page + " has moved"
	case anchor != "" && !slices.Contains(headings(string(text)), anchor):
		return page + ` needs a heading with <a id="` + anchor + `"></a>`
	}
	return ""
}

// TestPointersAreOnlyForReleases: every other page lies in its reader's folder,
// and no page links to a pointer.
func TestPointersAreOnlyForReleases(t *testing.T) {
	t.Parallel()
	allowed := []string{"docs/README.md", "docs/glossary.md"}
	for _, target := range releasedLinks(t) {
		page, _, _ := strings.Cut(target, "#")
		allowed = append(allowed, page)
	}
	for _, d := range documents(t) {
		if path.Dir(d.name) == "docs" && !slices.Contains(allowed, d.name) {
			t.Errorf("%s belongs in a reader's folder", d.name)
		}
		for _, l := range d.lines {
			for _, m := range link.FindAllStringSubmatch(l.text, -1) {
				file, _, _ := strings.Cut(m[1], "#")
				if target := path.Join(path.Dir(d.name), file); file != "" && path.Dir(target) == "docs" {
					require.Emptyf(t, wrongCurrentLink(target), "%s:%d", d.name, l.no)
				}
			}
		}
	}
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
			if wrong := wrongCurrentLink(target); wrong != "" {
				t.Errorf("%s names %s: %s", f.path, target, wrong)
			}
		}
	}
}
