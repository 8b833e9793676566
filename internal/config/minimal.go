package config

import (
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
)

const minimalHead = "# Written by `dedup init`. `dedup config show -c FILE` prints every other setting.\n"

// Minimal returns a file with only the settings in environ, secrets included.
func Minimal(environ []string) string {
	l, _ := read("", environ, nil)
	var values []Value
	for _, k := range Keys() {
		if w, set := l.written[k.Path]; set {
			values = append(values, Value{Key: k, Written: w})
		}
	}
	return minimalHead + yamlOf(values, func(v Value) string { return firstClause(plain(v.Meaning)) })
}

// firstClause keeps a comment to one short line.
func firstClause(meaning string) string {
	meaning, _, _ = strings.Cut(meaning, ". ")
	meaning, _, _ = strings.Cut(meaning, ", as in ")
	if before, _, _ := strings.Cut(meaning, ": "); !strings.HasSuffix(before, "preset") { // as in "Under preset: hub"
		return before
	}
	return meaning
}

// Overridden lists the settings whose value in environ is not the file's, or the default
// where the file has none.
func Overridden(path string, environ []string) []string {
	file, _ := read(path, nil, nil)
	env, _ := read("", environ, nil)
	var paths []string
	for _, k := range Keys() {
		have, inFile := file.written[k.Path]
		if !inFile {
			have = k.Default
		}
		if want, set := env.written[k.Path]; set && !sameValue(have, want) {
			paths = append(paths, k.Path)
		}
	}
	return paths
}

func sameValue(a, b setting.Written) bool {
	return a.Text == b.Text && slices.Equal(a.Items, b.Items) && maps.Equal(a.Pairs, b.Pairs)
}
