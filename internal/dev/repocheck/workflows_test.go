package repocheck

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryLongPartHasAJob(t *testing.T) {
	t.Parallel()
	part := regexp.MustCompile(`long-[a-z-]+`)
	parts := part.FindAllString(regexp.MustCompile(`LONG_PARTS :=.*`).FindString(readRoot(t, "Makefile")), -1)
	require.NotEmpty(t, parts)
	require.ElementsMatch(t, parts, part.FindAllString(readRoot(t, ".github/workflows/long.yml"), -1))
}

func TestTestsAndReleasesUseOneGoVersion(t *testing.T) {
	t.Parallel()
	require.Contains(t, readRoot(t, "Dockerfile"), "FROM golang:"+strings.TrimSpace(readRoot(t, ".go-version"))+" ", "change .go-version with the image")
	for _, name := range []string{"ci", "long", "release"} {
		versions := regexp.MustCompile(`go-version.*|golang:.*`).FindAllString(readRoot(t, ".github/workflows/"+name+".yml"), -1)
		require.NotEmpty(t, versions, name)
		require.Subset(t, []string{"go-version-file: .go-version"}, versions, name)
	}
}
