package repocheck

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	pgx   = "github.com/jackc/pgx/v5"
	redis = "github.com/redis/go-redis/v9"
	kafka = "github.com/twmb/franz-go"
)

// border forbids packages to draw in others.
type border struct {
	why string
	// of are the packages it binds, by path below the module; a trailing /...
	// takes in all below. but are exceptions.
	of, but []string
	// never are import paths, each with all below it.
	never []string
	// except are import paths that are allowed despite never.
	except []string
	// direct looks at the package's own imports only, else at all it draws in.
	direct bool
	// tests looks at the imports of its tests, too.
	tests bool
}

// borders are those of ARCHITECTURE §6. Each is stricter than the order of layers_test.go.
func borders() []border {
	in := func(paths ...string) []string {
		for i, p := range paths {
			paths[i] = module + "/" + p
		}
		return paths
	}
	return []border{
		{
			why: "the API client imports no server code",
			of:  []string{"client"}, never: append(in("internal", "ledger", "topics", "processor"), "github.com/danielgtaylor/huma", pgx, redis, kafka),
		},
		{
			why: "the processor asks ledger's contract, never a driver or a tier",
			of:  []string{"processor"}, tests: true,
			except: in("internal/core", "internal/keys/decode", "internal/dev/hung", "internal/dev/ledgertest", "internal/dev/testtopic"),
			never:  append(in("ledger/cold", "ledger/hot", "migrations", "internal", "cmd"), pgx, redis),
		},
		{
			why: "the filter reaches the readers of formats only through processor.Decoder",
			of:  []string{"processor", "topics", "ledger"}, never: in("internal/core/msgkey", "internal/core/edi", "internal/keys"),
		},
		{
			why: "the contract knows no driver and no Kafka client", except: in("internal/core/docalias"),
			of: []string{"ledger"}, never: append(in("ledger/cold", "ledger/hot", "topics", "processor", "internal"), pgx, redis, kafka),
		},
		{
			why: "the tiers never import each other",
			of:  []string{"ledger/cold"}, tests: true,
			never: append(in("ledger/hot", "processor", "topics"), redis, kafka),
		},
		{
			why: "the tiers never import each other",
			of:  []string{"ledger/hot"}, tests: true, never: append(in("ledger/cold", "processor", "topics", "migrations"), pgx, kafka),
		},
		{
			why:    "the wire contract knows no ledger tier and no wiring",
			except: in("internal/core/acl", "internal/core/docalias"),
			of:     []string{"topics"}, never: append(in("ledger/cold", "ledger/hot", "processor", "internal", "migrations"), pgx, redis),
		},
		{
			why: "msgkey is pure: the standard library and x/text alone", except: append(in("internal/core/docalias", "internal/core/edi"), "golang.org/x/text"),
			of: []string{"internal/core/msgkey", "internal/core/edi"}, never: []string{module + "/ledger", module + "/topics", module + "/internal", "github.com", "golang.org/x", "go.yaml.in"},
		},
		{
			why: "msgkey is pure: no I/O, no clock, nothing to wait for",
			of:  []string{"internal/core/msgkey", "internal/core/edi"}, direct: true, never: []string{"os", "net", "io/fs", "time", "context", "sync", "log"},
		},
		{
			why:   "rules and settings know neither stores nor the loop",
			of:    []string{"internal/keys/rules", "internal/base/setting", "internal/config"},
			never: append(in("ledger/cold", "ledger/hot", "processor", "migrations"), pgx, redis),
		},
		{
			why:   "outbox and inbox work without the filter",
			of:    []string{"outbox", "inbox"},
			never: append(in("ledger", "processor", "topics", "migrations", "internal/config", "internal/core/msgkey"), redis),
		},
		{
			why: "the marks alone make a small program",
			of:  []string{"inbox/marks"}, never: append(in("inbox$", "internal", "client"), kafka, redis, "github.com/prometheus", "github.com/pressly/goose"),
		},
		{
			why: "a document's alias is a leaf",
			of:  []string{"internal/core/docalias"}, never: append(in("ledger", "topics", "internal/core/msgkey"), "github.com", "golang.org/x", "os", "time"),
		},
		{
			why: "the schema stands alone",
			of:  []string{"migrations"}, except: in("internal/base/pgtimeout"),
			never: append(in("ledger", "processor", "topics", "internal"), redis, kafka),
		},
		{
			why: "only internal/program/app knows the tiers",
			of:  []string{"..."}, but: []string{"internal/program/app", "ledger/cold", "ledger/hot", "bench/...", "integration"}, direct: true,
			never: in("ledger/cold", "ledger/hot"),
		},
		{
			why: "only internal/program/app runs the processor; doctor, health, monitor and tracing only inspect it",
			of:  []string{"..."}, but: []string{"processor", "internal/program/app", "internal/program/command/doctor", "internal/feature/watch/health", "internal/feature/watch/monitor", "internal/feature/watch/tracing", "bench/...", "integration"}, direct: true, never: in("processor"),
		},
		{
			why: "nothing stands above the wiring but programs",
			of:  []string{"..."}, but: []string{"internal/program/app/...", "internal/program/cli", "bench/...", "internal/program/demo"}, direct: true, never: in("internal/program/app"),
		},
		{
			why: "what is for tests is imported by tests only",
			of:  []string{"..."}, but: []string{"integration/...", "internal/dev/ledgertest"}, direct: true,
			never: append(in("integration", "internal/dev/ledgertest", "internal/dev/repocheck"), "testing", "github.com/stretchr/testify", "go.uber.org/goleak"),
		},
		{
			why: "the demo's servers bring no test code into the program",
			of:  []string{"internal/dev/devservices"}, except: in("internal/dev/devservices"),
			never: in("internal/dev", "integration", "bench"),
		},
		{
			why: "stand-ins for services come from internal/dev/devservices",
			of:  []string{"..."}, but: []string{"internal/dev/devservices", "bench/..."}, direct: true,
			never: []string{"github.com/twmb/franz-go/pkg/kfake", "github.com/alicebob/miniredis", "github.com/fergusstrange/embedded-postgres"},
		},
		{
			why: "the program carries no Docker client",
			of:  []string{"cmd/dedup"}, never: []string{module + "/internal/dev/devservices/docker", "github.com/testcontainers", "github.com/moby", "github.com/docker"},
		},
		{
			why: "containers come from internal/dev/devservices/docker",
			of:  []string{"..."}, but: []string{"internal/dev/devservices/docker"}, direct: true, tests: true,
			never: []string{"github.com/testcontainers", "github.com/moby", "github.com/docker"},
		},
		{
			why: "log/slog is the only logger",
			of:  []string{"..."}, direct: true, tests: true, never: []string{"log$"},
		},
		{
			why: "a failed check ends the test: testify/require alone",
			of:  []string{"..."}, direct: true, tests: true,
			never: []string{"github.com/stretchr/testify/assert", "github.com/stretchr/testify/mock", "github.com/stretchr/testify/suite"},
		},
	}
}

// TestBorders holds every package to every border.
func TestBorders(t *testing.T) {
	t.Parallel()
	require.Empty(t, crossings(listPackages(t), borders()))
}

// TestBordersBite is the negative control: each border catches a package of its
// own that draws in each of what it forbids.
func TestBordersBite(t *testing.T) {
	t.Parallel()
	for _, b := range borders() {
		of := strings.TrimSuffix(strings.Replace(b.of[0], "...", "topics/elsewhere", 1), "/")
		for _, never := range b.never {
			bad := strings.TrimSuffix(never, "$")
			p := goPackage{ImportPath: module + "/" + of, Imports: []string{"fmt", bad}, Deps: []string{"fmt", bad}}
			require.NotEmpty(t, crossings([]goPackage{p}, []border{b}), "%s imports %s: %s", of, bad, b.why)
			if b.tests {
				p = goPackage{ImportPath: module + "/" + of, XTestImports: []string{bad}}
				require.NotEmpty(t, crossings([]goPackage{p}, []border{b}), "tests of %s import %s: %s", of, bad, b.why)
			}
			p = goPackage{ImportPath: module + "/" + of, Imports: []string{"fmt", "strings"}, Deps: []string{"fmt", "strings"}}
			require.Empty(t, crossings([]goPackage{p}, []border{b}))
		}
	}
}

// crossings lists what packages draw in across borders.
func crossings(packages []goPackage, borders []border) []string {
	var found []string
	for _, b := range borders {
		for i := range packages {
			p := &packages[i]
			if !binds(b.of, p.ImportPath) || binds(b.but, p.ImportPath) {
				continue
			}
			for _, drawn := range b.looksAt(p) {
				covers := func(path string) bool { return below(drawn, path) }
				if slices.ContainsFunc(b.never, covers) && !slices.ContainsFunc(b.except, covers) && drawn != p.ImportPath {
					found = append(found, fmt.Sprintf("%s draws in %s: %s", p.ImportPath, drawn, b.why))
				}
			}
		}
	}
	return found
}

func (b *border) looksAt(p *goPackage) []string {
	drawn := p.Deps
	if b.direct {
		drawn = p.Imports
	}
	if b.tests {
		drawn = slices.Concat(drawn, p.TestImports, p.XTestImports)
	}
	return drawn
}

// binds reports whether a package is one of those named.
func binds(names []string, path string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		if name == "..." {
			return true
		}
		if tree, whole := strings.CutSuffix(name, "/..."); whole {
			return below(path, module+"/"+tree)
		}
		return path == module+"/"+name
	})
}

// below reports whether path is tree or lies in it; with a $ only the former.
func below(path, tree string) bool {
	if exact, only := strings.CutSuffix(tree, "$"); only {
		return path == exact
	}
	return path == tree || strings.HasPrefix(path, tree+"/")
}
