package doctype

import (
	_ "embed"
	"maps"
	"slices"
	"sync"

	"dedupledger/internal/base/setting/yamlfile"
	"dedupledger/internal/core/msgkey"
)

var (
	//go:embed builtin6.yaml
	builtin6 []byte
	//go:embed builtin7.yaml
	builtin7 []byte
)

// Builtin returns the types of the current key version, without that of IDocs. They are read-only.
func Builtin() []*Type { return BuiltinAt(msgkey.CurrentVersion()) }

// BuiltinAt is Builtin for a key version.
func BuiltinAt(v msgkey.Version) []*Type {
	switch {
	case v < msgkey.Version7:
		return types6()
	case v == msgkey.Version7:
		return append(slices.Clip(declared7()), nachaFile7)
	}
	return append(slices.Clip(declared7()), nachaFile)
}

var types6 = sync.OnceValue(func() []*Type { return compileBuiltin(parseBuiltin(builtin6)) })

// declared7 has the types in YAML from key version 7.
var declared7 = sync.OnceValue(func() []*Type {
	declared := parseBuiltin(builtin6)
	for _, change := range parseBuiltin(builtin7) {
		at := slices.IndexFunc(declared, func(d Declaration) bool { return d.Value("name") == change.Value("name") })
		maps.Copy(declared[at].Settings, change.Settings)
	}
	return compileBuiltin(declared)
})

func parseBuiltin(text []byte) []Declaration {
	f := yamlfile.File{Name: "built-in"}
	return Parse(&f, f.Top(text))
}

func compileBuiltin(declared []Declaration) []*Type {
	types, _ := Compile(declared) // tests check them
	for _, t := range types {
		t.Builtin = true
	}
	return types
}
