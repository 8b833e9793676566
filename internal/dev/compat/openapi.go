package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// compareOpenAPI compares the committed documents. A test of internal/feature/api keeps
// each equal to what its server serves.
func compareOpenAPI(_ context.Context, old, now version) (result, error) {
	var documents [2]map[string]any
	for i, v := range []version{old, now} {
		text, err := readOpenAPI(v.dir)
		if err != nil {
			return result{}, err
		}
		// Both mean any media type to the server (TestKeyAcceptsAnyMediaType).
		text = bytes.ReplaceAll(text, []byte(`"*/*"`), []byte(`"application/octet-stream"`))
		if err := json.Unmarshal(text, &documents[i]); err != nil {
			return result{}, fmt.Errorf("parsing openapi.json: %w", err)
		}
		delete(documents[i], "info")
	}
	return diffOpenAPI(documents[0], documents[1]), nil
}

// readOpenAPI reads the document of a source tree. Releases up to 0.9.0 have it at another path.
func readOpenAPI(dir string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(dir, "internal", "feature", "api", "openapi.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return os.ReadFile(filepath.Join(dir, "internal", "api", "openapi.json"))
	}
	return text, err
}

var (
	requiredInput  = regexp.MustCompile(`^( paths \S+ \S+) (?:parameters \S+|requestBody) required = true$`)
	requiredMember = regexp.MustCompile(`^( components schemas \S+) required = `)
)

// diffOpenAPI reports what the old document states and the new one does not,
// and input that old clients would have to start sending.
func diffOpenAPI(old, now any) result {
	before, after := flatten("", old), flatten("", now)
	for i, line := range before {
		if wider, ok := widened(line); ok {
			before[i] = wider
		}
	}
	r, requests := missing(before, after), requestSchemas(before)
	for _, line := range after {
		input, member := requiredInput.FindStringSubmatch(line), requiredMember.FindStringSubmatch(line)
		affectsClients := input != nil && slices.Contains(before, input[1]) || member != nil && requests[member[1]]
		if affectsClients && !slices.Contains(before, line) {
			r.breaks = append(r.breaks, "newly required:"+line)
		}
	}
	return r
}

// widened returns today's form of an input that accepts more than the release's.
func widened(line string) (string, bool) {
	const body = " paths /v1/check-and-register post requestBody content application/json schema "
	if ref, is := strings.CutPrefix(line, body+"$ref"); is { // it is one of two bodies, which exclude each other
		return body + "oneOf $ref" + ref, true
	}
	input, ok := strings.CutSuffix(line, " pattern = ^[0-9a-f]{64}$")
	return input + " pattern = ^[0-9a-fA-F]{64}$", ok && slices.Contains([]string{
		" components schemas CheckRequest properties payloadSha256",
		" paths /v1/registrations get parameters query:payloadSha256 schema",
	}, input)
}

var schemaReference = regexp.MustCompile(`^( \S+ \S+ \S+) (\S+) .*= #/components/schemas/(\S+)$`)

// requestSchemas finds the schemas that request bodies use, directly or nested.
func requestSchemas(lines []string) map[string]bool {
	found := map[string]bool{}
	for known := -1; known < len(found); {
		known = len(found)
		for _, line := range lines {
			if m := schemaReference.FindStringSubmatch(line); m != nil && (m[2] == "requestBody" || found[m[1]]) {
				found[" components schemas "+m[3]] = true
			}
		}
	}
	return found
}

var proseKeywords = []string{"description", "summary", "title", "example", "examples", "tags"}

// flatten returns a line for each object and each value of a document, without
// its prose. Arrays are treated as sets.
func flatten(path string, node any) (lines []string) {
	switch node := node.(type) {
	case map[string]any:
		if strings.HasSuffix(path, " parameters") {
			path += fmt.Sprintf(" %v:%v", node["in"], node["name"])
		}
		lines = []string{path}
		for key, child := range node {
			if strings.HasSuffix(path, " properties") || !slices.Contains(proseKeywords, key) {
				lines = append(lines, flatten(path+" "+key, child)...)
			}
		}
	case []any:
		for _, child := range node {
			lines = append(lines, flatten(path, child)...)
		}
	default:
		lines = []string{fmt.Sprintf("%s = %v", path, node)}
	}
	return lines
}
