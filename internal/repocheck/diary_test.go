package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	diaryWords     = regexp.MustCompile(`(?i)\b(missed|goals?|formerly|previously|issue #?\d+)\b`)
	releaseHeading = regexp.MustCompile(`(?m)^## \[(\d+\.\d+\.\d+)\]`)
)

// releaseNumbers matches the releases in the changelog, but no longer version that contains one.
func releaseNumbers(t *testing.T) *regexp.Regexp {
	t.Helper()
	var numbers []string
	for _, m := range releaseHeading.FindAllStringSubmatch(readRoot(t, "CHANGELOG.md"), -1) {
		numbers = append(numbers, regexp.QuoteMeta(m[1]))
	}
	require.NotEmpty(t, numbers)
	return regexp.MustCompile(`(^|[^\d.])(` + strings.Join(numbers, "|") + `)\b`)
}

// diaryEntry says why a line of prose does not describe today's product, or returns "".
func diaryEntry(releases *regexp.Regexp, page, text string) string {
	// The developers' pages name the releases whose data and interfaces the code must keep.
	mayNameReleases := []string{"CHANGELOG.md", "docs/upgrade.md", "ARCHITECTURE.md", "CONTRIBUTING.md"}
	prose := inTicks.ReplaceAllString(text, "")
	switch {
	case diaryWords.MatchString(prose):
		return "give today's fact, without goals or history"
	case releases.MatchString(prose) && !slices.Contains(mayNameReleases, page):
		return "differences between releases belong in docs/upgrade.md"
	}
	return ""
}

func TestManualKeepsNoDiary(t *testing.T) {
	t.Parallel()
	releases := releaseNumbers(t)
	for _, d := range documents(t) {
		for _, l := range d.lines {
			if why := diaryEntry(releases, d.name, l.text); why != "" && l.fence == "" {
				t.Errorf("%s:%d: %s: %s", d.name, l.no, why, l.text)
			}
		}
	}

	for _, bad := range []string{"| 0.53 | 1.0: missed |", "| Goal |", "Release 0.1.0 cannot.", "See issue 28."} {
		require.NotEmpty(t, diaryEntry(releases, "docs/capacity.md", bad), bad)
	}
	for _, good := range []string{"It is dismissed.", "Listen on 10.0.1.0.", "Tag it `dedup-ledger:0.2.0`."} {
		require.Empty(t, diaryEntry(releases, "docs/capacity.md", good), good)
	}
	require.Empty(t, diaryEntry(releases, "docs/upgrade.md", "## From 0.1.0"))
}
