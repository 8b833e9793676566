package compat

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// edit replaces from with to. want is part of the report, or "" if the edit is compatible.
type edit struct{ from, to, want string }

func checkEdits(t *testing.T, original string, diff func(old, now string) result, edits []edit) {
	t.Helper()
	for _, e := range edits {
		require.Contains(t, original, e.from)
		breaks := diff(original, strings.Replace(original, e.from, e.to, 1)).breaks
		if e.want == "" {
			require.Empty(t, breaks, e)
		} else {
			require.Contains(t, strings.Join(breaks, "\n"), e.want, e)
		}
	}
}

func TestFlags(t *testing.T) {
	const help = "Flags:\n      --exit          stop\n  -c, --config FILE   settings\n"
	diff := func(old, now string) result { return missing(flags("dedup", old), flags("dedup", now)) }
	checkEdits(t, help, diff, []edit{
		{"      --exit          stop\n", "", "dedup --exit"},
		{"--exit ", "--exit CODE", "dedup --exit"},
		{"-c,", "   ", "dedup -c for --config"},
		{"FILE   settings", "PATH   other words\n      --new   added", ""},
	})
}

func TestOnlyTuningDefaultsOfFlagsMayChange(t *testing.T) {
	const help = `Flags:
      --workers int        sends (default 100)
      --max-attempts int   attempts (default 25)
  -o, --output FORMAT      format (default "table")
      --until TIME         end (default: now)
`
	const command = "dedup outbox relay"
	diff := func(old, now string) result { return missing(flags(command, old), flags(command, now)) }
	checkEdits(t, help, diff, []edit{
		{"100", "200", ""},
		{"now", "the current time", ""},
		{"--workers", "--senders", "--workers"},
		{"25", "26", "--max-attempts, default 25"},
		{" (default 25)", "", "--max-attempts, default 25"},
		{"table", "json", "--output, default table"},
	})
}

func TestOnlyTuningDefaultsOfSettingsMayChange(t *testing.T) {
	read := func(text string) []string {
		items, err := parseSettings(text)
		require.NoError(t, err)
		return items
	}
	for key, onNewDefault := range map[string]string{
		"processor.sessions": "", "processor.batch_records": "", "processor.chunk_records": "", "processor.batch_wait": "", "postgres.pool.max": "",
		"processor.static_membership": "default", "topics.create.replication": "default", "months.keep": "default",
		"http.batch_limit": "default", "kafka.group": "default", "postgres.require_sync_standby": "default",
	} {
		list := `[{"name": "DEDUP_OLD", "key": "` + key + `", "default": "4"}]`
		checkEdits(t, list, func(old, now string) result { return missing(read(old), read(now)) }, []edit{
			{`"4"`, `"8"`, onNewDefault},
			{"DEDUP_OLD", "DEDUP_NEW", "DEDUP_OLD"},
			{key, key + "_2", key},
		})
	}
}

func TestFlowDefaults(t *testing.T) {
	const flow = `{"scope": "a:as2", "settings": [{"name": "window", "keys": "as2:*", "value": "7d"}, {"name": "sellers", "keys": "*", "value": ["vat"]}]}`
	read := func(text string) []string {
		items, err := parseFlow(text)
		require.NoError(t, err)
		return items
	}
	checkEdits(t, flow, func(old, now string) result { return missing(read(old), read(now)) }, []edit{
		{"7d", "3d", "window of flow a:as2"},
		{"sellers", "issuers", "sellers of flow a:as2"},
		{`"vat"`, `"vat", "tax"`, ""},
	})
}

func TestMigrations(t *testing.T) {
	for _, name := range []string{"migrations/sql/00001_a.sql", "outbox/migrations/00001_a.sql", "inbox/migrations/00001_a.sql"} {
		tree := func(text string) version {
			dir := t.TempDir()
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
			return version{dir: dir}
		}
		diff := func(old, now string) result {
			r, err := keepsAll(migrationHashes)(t.Context(), tree(old), tree(now))
			require.NoError(t, err)
			return r
		}
		checkEdits(t, "select 1;\n", diff, []edit{{"1", "2", name}, {"\n", "\r\n", ""}})
	}
}

func TestOpenAPI(t *testing.T) {
	const document = `{"paths": {"/a": {"post": {"summary": "words", "parameters": [{"in": "query", "name": "limit"}],
		"requestBody": {"schema": {"$ref": "#/components/schemas/Batch"}}}}},
	"components": {"schemas": {
		"Batch": {"items": {"$ref": "#/components/schemas/Item"}},
		"Item": {"required": ["key"]},
		"Answer": {"required": ["status"], "properties": {"title": {"type": "string", "enum": ["NEW", "SEEN"]}}}}}}`
	parse := func(text string) (v any) {
		require.NoError(t, json.Unmarshal([]byte(text), &v))
		return v
	}
	checkEdits(t, document, func(old, now string) result { return diffOpenAPI(parse(old), parse(now)) }, []edit{
		{"words", "other words", ""},
		{`"NEW"`, `"DRIFT", "NEW"`, ""},
		{`"status"`, `"status", "id"`, ""},
		{`"post"`, `"put": {"requestBody": {"required": true}}, "post"`, ""},
		{"/a", "/b", "paths /a"},
		{"Answer", "Response", "schemas Answer"},
		{"string", "integer", "title type = string"},
		{`"NEW", `, "", "enum = NEW"},
		{`"key"`, `"key", "id"`, "newly required: components schemas Item"},
		{`"limit"`, `"limit", "required": true`, "newly required: paths /a"},
	})
}

func TestNames(t *testing.T) {
	const source = "package rules; type T struct{ A int `json:\"retryCount\"` }\n" +
		`func f() { use("dedup_sessions", "dedup-id", m{"window": 1}); log.WarnContext(ctx, "words", "topic", t) }`
	read := func(text string) names {
		file, err := parser.ParseFile(token.NewFileSet(), "", text, 0)
		require.NoError(t, err)
		n := names{}
		n.addFile(file)
		return n
	}
	checkEdits(t, source, func(old, now string) result { return diffNames(read(old), read(now)) }, []edit{
		{"words", "other", ""},
		{"retryCount", "retries", "JSON member retryCount"},
		{"_sessions", "_clients", "dedup_sessions"},
		{"-id", "-uuid", "header dedup-id"},
		{"window", "ttl", "flow rule key window"},
		{"topic", "name", "log field topic"},
	})
}

func (all packages) Import(path string) (*types.Package, error) { return all[path], nil }

func TestOnlyTheListedInternalPackagesMayMove(t *testing.T) {
	t.Parallel()
	changed := func(from, to string) string {
		return "F: changed from func(dedupledger/internal/" + from + ") to func(dedupledger/internal/" + to + ")"
	}
	var none packages
	require.True(t, none.onlyRenamed("m/a", changed("review.Item", "core/review.Item")))
	require.False(t, none.onlyRenamed("m/a", changed("review.Item", "core/review.Filter")), "another type")
	require.False(t, none.onlyRenamed("m/a", changed("review.Item", "core/state.Item")), "another package")
	require.False(t, none.onlyRenamed("m/a", changed("rules.Set", "keys/rules.Set")), "a package that is not listed")
}

func TestGoAPI(t *testing.T) {
	const source = `package a; type I interface{ M() }; type Other struct{}; type Old struct{} | package b; import "m/a"; func F(...a.Old) {}`
	load := func(text string) packages {
		all, fset := packages{}, token.NewFileSet()
		for part := range strings.SplitSeq(text, "|") {
			file, err := parser.ParseFile(fset, "", part, 0)
			require.NoError(t, err)
			path := "m/" + file.Name.Name
			all[path], err = (&types.Config{Importer: all}).Check(path, fset, []*ast.File{file}, nil)
			require.NoError(t, err)
		}
		return all
	}
	checkEdits(t, source, func(old, now string) result { return diffPackages(load(old), load(now)) }, []edit{
		{`Old struct{} | package b; import "m/a"; func F(...a.Old)`, `Old = New; type New struct{} | package b; import "m/a"; func F(...a.New)`, ""},
		{"Old struct{}", "Old = New; type New struct{}", ""},
		{"Old struct{}", "Old = New; type New int", "m/a: Old: changed"},
		{"a.Old", "a.Other", "F: changed"},
		{"...a.Old", "a.Old", "F: changed"},
		{"M()", "M(); N()", "I.N: added"},
		{"func F", "func G", "F: removed"},
		{"package b", "package c", "m/b: package removed"},
	})
}
