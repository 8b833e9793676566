package compat

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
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
