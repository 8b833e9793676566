package compat

import (
	"context"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// movedTo maps alias packages to the packages that define their types: apidiff
// does not look at the members of a type from another package.
var movedTo = map[string]string{"dedupledger/integration/laws": "dedupledger/integration/invariants"}

// movedInternals are the internal packages that released signatures name, each with its path of
// today. No user can import them, so their new paths break no program.
var movedInternals = strings.NewReplacer(
	"dedupledger/internal/actions/state.", "dedupledger/internal/core/state.",
	"dedupledger/internal/installation.", "dedupledger/internal/core/installation.",
	"dedupledger/internal/purge/sweep.", "dedupledger/internal/core/sweep.",
	"dedupledger/internal/review.", "dedupledger/internal/core/review.",
	"dedupledger/internal/devservices.", "dedupledger/internal/dev/devservices.",
	"dedupledger/internal/rig.", "dedupledger/internal/dev/rig.",
)

// packages are indexed by import path.
type packages map[string]*types.Package

// keepsGoAPI compares the exported Go API. It loads the working tree once for all releases.
func keepsGoAPI() comparison {
	var after packages
	return func(ctx context.Context, old, now version) (result, error) {
		before, err := publicPackages(ctx, old.dir)
		if err != nil {
			return result{}, err
		}
		if after == nil {
			after, err = publicPackages(ctx, now.dir)
		}
		return diffPackages(before, after), err
	}
}

func diffPackages(before, after packages) result {
	r := result{compared: len(before)}
	for path, old := range before {
		if after[path] == nil {
			r.breaks = append(r.breaks, path+": package removed")
			continue
		}
		changes := apidiff.Changes(old, after[path]).Changes
		if target := after[movedTo[path]]; target != nil {
			changes = append(changes, apidiff.Changes(old, target).Changes...)
		}
		for _, c := range changes {
			if !c.Compatible && !after.onlyRenamed(path, c.Message) {
				r.breaks = append(r.breaks, path+": "+c.Message)
			}
		}
	}
	return r
}

var (
	typeChange = regexp.MustCompile(`: changed from (.+) to (.+)$`)
	typeName   = regexp.MustCompile(`(?:([\w./-]+)\.)?\b([A-Z]\w*)`)
)

// onlyRenamed reports whether the two types in a message about package path are
// the same once aliases are resolved. apidiff sees one package at a time, so it
// misses an alias that keeps the old name in another package.
func (all packages) onlyRenamed(path, message string) bool {
	resolve := func(name string) string {
		m := typeName.FindStringSubmatch(name)
		pkg := all[path]
		if m[1] != "" {
			pkg = all[strings.TrimLeft(m[1], ".")] // after the dots of a variadic parameter
		}
		if pkg == nil || pkg.Scope().Lookup(m[2]) == nil {
			return name
		}
		dots := strings.TrimSuffix(m[1], pkg.Path())
		return dots + types.Unalias(pkg.Scope().Lookup(m[2]).Type()).String()
	}
	m := typeChange.FindStringSubmatch(message)
	if m == nil {
		return false
	}

	before := movedInternals.Replace(m[1])
	return typeName.ReplaceAllStringFunc(before, resolve) == typeName.ReplaceAllStringFunc(m[2], resolve)
}

// publicPackages loads the importable packages from the compiler's export data,
// which the build cache mostly holds already.
func publicPackages(ctx context.Context, dir string) (packages, error) {
	out, err := run(ctx, dir, "go", "list", "-buildvcs=false", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")
	if err != nil {
		return nil, err
	}
	paths := slices.DeleteFunc(strings.Fields(out), func(p string) bool { return strings.Contains(p+"/", "/internal/") })
	out, err = run(ctx, dir, "go", append([]string{"list", "-trimpath", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for line := range strings.Lines(out) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	all := packages{}
	for _, path := range paths {
		if all[path], err = reader.Import(path); err != nil {
			return nil, fmt.Errorf("loading %s: %w", path, err)
		}
	}
	return all, nil
}
