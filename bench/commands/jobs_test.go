package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// untimed says why a command, route or page has no job.
func untimed() map[string]string {
	const local = "it uses neither the ledger nor Kafka"
	return map[string]string{
		"dedup completion":   local,
		"dedup config check": local,
		"dedup config env":   local,
		"dedup config show":  local,
		"dedup key":          local,
		"dedup split":        local,
		"dedup token hash":   local,
		"dedup token new":    local,
		"dedup version":      local,
		"dedup demo":         "it starts a hub of its own",
		"dedup outbox":       "it works on a sender's database, which does not grow with the hub",
		"dedup run":          "it filters the backlog, and answers every request",
		"dedup serve":        "dedup run has the same routes",
		"page signin":        local,
		"page snippets":      local,
		"page trial":         "its only request is POST /v1/flows/try",
	}
}

// offered returns every command, route and console page.
func offered(t *testing.T) (names []string) {
	t.Helper()
	reference, err := os.ReadFile("../../docs/reference/cli.md")
	require.NoError(t, err)
	for _, heading := range regexp.MustCompile(`(?m)^#+ (dedup .+)$`).FindAllSubmatch(reference, -1) {
		names = append(names, string(heading[1]))
	}

	document, err := os.ReadFile("../../internal/feature/api/openapi.json")
	require.NoError(t, err)
	var api struct {
		Paths map[string]map[string]any `json:"paths"`
	}
	require.NoError(t, json.Unmarshal(document, &api))
	for path, methods := range api.Paths {
		for method := range methods {
			names = append(names, strings.ToUpper(method)+" "+path)
		}
	}

	pages, err := filepath.Glob("../../internal/feature/api/console/web/pages/*.js")
	require.NoError(t, err)
	for _, page := range pages {
		names = append(names, "page "+strings.TrimSuffix(filepath.Base(page), ".js"))
	}
	return names
}

func TestEverythingIsTimed(t *testing.T) {
	t.Parallel()
	jobs, err := parseJobs(jobsFile)
	require.NoError(t, err)
	names := offered(t)
	require.Subset(t, names, []string{"dedup topics retire", "GET /v1/replays/{id}", "page review"})

	var missing []string
	for _, name := range names {
		call := regexp.MustCompile(`^(owner )?` + strings.ReplaceAll(name, "{id}", `\w+`) + `($|[ ?])`)
		timed := slices.ContainsFunc(jobs, func(j job) bool { return j.size != sizeSetup && call.MatchString(j.title()) })
		parent := name[:strings.LastIndex(name, " ")]
		if !timed && untimed()[name] == "" && untimed()[parent] == "" {
			missing = append(missing, name)
		}
	}
	require.Empty(t, missing, "add a job to jobs.txt, or a reason to untimed")

	for name := range untimed() {
		require.Contains(t, names, name)
	}
}
