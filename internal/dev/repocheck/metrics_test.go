package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// metric is what the source declares of one.
type metric struct {
	name, kind, help string
	labels           []string
}

// laterLabels are the labels that a metric gets when it is registered, by the start of its name.
var laterLabels = map[string]string{
	"dedup_hot_repeats_total": "outcome", "dedup_fast_calls_total": "outcome", "dedup_fast_rows_total": "outcome",
	"dedup_undelivered_total": "outcome", "dedup_inbox_": "consumer",
}

// TestMetricsPage generates the list of metrics from their declarations. The notes add what a help
// text leaves out. A note that says "no series" tells the integration tests not to expect one.
func TestMetricsPage(t *testing.T) {
	t.Parallel()
	const source = "internal/dev/repocheck/testdata/metric-notes.txt"
	notes := readNotes(t, source)
	all := declaredMetrics(t)
	var filter, libraries strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		m, rows := all[name], &filter
		require.NotEmpty(t, m.help, name)
		for start, label := range laterLabels {
			if strings.HasPrefix(name, start) {
				m.labels = append([]string{label}, m.labels...)
			}
		}
		if strings.HasPrefix(name, "dedup_outbox_") || strings.HasPrefix(name, "dedup_inbox_") || strings.HasPrefix(name, "dedup_folder_") {
			rows = &libraries
		}
		fmt.Fprintf(rows, "| `%s` | %s | %s | %s |\n", name, m.kind, strings.Join(m.labels, ", "), strings.TrimSpace(m.help+" "+notes[name]))
		delete(notes, name)
	}
	require.Empty(t, notes, "no such metrics")

	const head = "\n\n| Metric | Type | Labels | Meaning |\n| --- | --- | --- | --- |\n"
	requireMade(t, "docs/reference/metrics.md", generatedHead("Metrics", "their declarations and `"+source+"`")+
		"[Monitoring](../operator/monitoring.md) says how to scrape them.\n\n## Filter and server\n\n"+
		"Verdicts are counted after the commit, so a record that Kafka delivers twice counts once. A series exists from startup, or from the assignment of its raw topic, unless the table says otherwise. "+
		"On a port with tokens, series that name tenants [need a token](../operator/sign-in-and-tokens.md#metrics-and-tokens)."+head+filter.String()+
		"| `go_*`, `process_*`, `kafka_*` | | | Go runtime, process, and each session's Kafka client (label client_id) |\n"+
		"\n## Outbox and inbox\n\nRelays, runners and [folder watchers](../engineer/connect-a-gateway.md#folders) export these, not the filter. Every relay reports the gauges for the whole table, so use the maximum."+head+libraries.String())
}

// readNotes reads lines of a name, a colon and a text.
func readNotes(t *testing.T, file string) map[string]string {
	t.Helper()
	notes := map[string]string{}
	for l := range strings.Lines(readRoot(t, file)) {
		if !strings.HasPrefix(l, "#") {
			name, text, found := strings.Cut(strings.TrimSpace(l), ": ")
			require.True(t, found, "%s: %s", file, l)
			notes[name] = text
		}
	}
	return notes
}

// declaredMetrics reads the product's metrics. Of two declarations, that of the later file counts.
func declaredMetrics(t *testing.T) map[string]metric {
	t.Helper()
	notProduct := regexp.MustCompile(`_test\.go$|^(bench|examples|integration|internal/dev)/`)
	all := map[string]metric{}
	for _, f := range treeFiles(t, ".go") {
		if notProduct.MatchString(f.path) || !strings.Contains(f.text, `"dedup_`) {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), f.path, f.text, 0)
		require.NoError(t, err)
		r := metricReader{found: all, values: map[string]ast.Expr{}, labels: map[ast.Expr][]string{}}
		ast.Inspect(file, r.visit)
	}
	return all
}

// metricReader finds the declarations of one file.
type metricReader struct {
	found  map[string]metric
	values map[string]ast.Expr   // the latest value of each variable
	labels map[ast.Expr][]string // of a vector, by its options
}

func (r metricReader) visit(node ast.Node) bool {
	var m metric
	switch n := node.(type) {
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			if variable, ok := n.Lhs[i].(*ast.Ident); ok {
				r.values[variable.Name] = value
			}
		}
	case *ast.CallExpr:
		m = r.call(n)
	case *ast.CompositeLit:
		m = r.options(n)
	}
	if strings.HasPrefix(m.name, "dedup_") {
		r.found[m.name] = m
	}
	return true
}

// call reads NewDesc and the processor's factory, and notes the labels of a vector.
func (r metricReader) call(c *ast.CallExpr) metric {
	function := selected(c.Fun)
	kind := map[string]string{"NewDesc": "gauge", "gauge": "gauge", "counter": "counter", "histogram": "histogram"}[function]
	switch {
	case len(c.Args) < 2:
	case strings.HasSuffix(function, "Vec"):
		r.labels[c.Args[0]] = r.texts(c.Args[1])
	case kind != "":
		return metric{name: literal(c.Args[0]), kind: kind, help: literal(c.Args[1]), labels: r.texts(c.Args[2:]...)}
	}
	return metric{}
}

// options reads CounterOpts and the like.
func (r metricReader) options(l *ast.CompositeLit) metric {
	kind, ok := strings.CutSuffix(selected(l.Type), "Opts")
	if !ok {
		return metric{}
	}
	fields := map[string]ast.Expr{}
	for _, e := range l.Elts {
		if field, ok := e.(*ast.KeyValueExpr); ok {
			fields[fmt.Sprint(field.Key)] = field.Value
		}
	}
	return metric{
		name: literal(fields["Name"]), kind: strings.ToLower(kind), help: literal(fields["Help"]),
		labels: append(r.texts(fields["ConstLabels"]), r.labels[l]...),
	}
}

// texts returns strings, the items of lists and the keys of maps, also of those in variables.
func (r metricReader) texts(list ...ast.Expr) (all []string) {
	for _, item := range list {
		switch e := item.(type) {
		case *ast.BasicLit:
			all = append(all, literal(e))
		case *ast.Ident:
			all = append(all, r.texts(r.values[e.Name])...)
		case *ast.KeyValueExpr:
			all = append(all, r.texts(e.Key)...)
		case *ast.CompositeLit:
			all = append(all, r.texts(e.Elts...)...)
		}
	}
	return all
}

// selected returns the b of a.b, or "".
func selected(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok {
		return s.Sel.Name
	}
	return ""
}

// literal returns the value of a string literal, or "".
func literal(e ast.Expr) string {
	if l, ok := e.(*ast.BasicLit); ok {
		if text, err := strconv.Unquote(l.Value); err == nil {
			return text
		}
	}
	return ""
}
