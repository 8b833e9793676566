package compat

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// migrationHashes lists the migrations of ledger, outbox and inbox with their content hashes.
func migrationHashes(_ context.Context, v version) ([]string, error) {
	var items []string
	tree := os.DirFS(v.dir)
	for _, dir := range []string{"migrations/sql", "outbox/migrations", "inbox/migrations"} {
		files, err := fs.Glob(tree, dir+"/*.sql") // none if the release lacks that part
		if err != nil {
			return nil, err
		}
		for _, name := range files {
			text, err := fs.ReadFile(tree, name)
			if err != nil {
				return nil, err
			}
			items = append(items, fmt.Sprintf("%s (SHA-256 %x)", name, sha256.Sum256(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")))))
		}
	}
	return items, nil
}

// names maps the string literals and JSON member names in a program's source to
// their kind. The kind is empty unless users can depend on the name.
type names map[string]string

// compareNames requires each released name to occur somewhere in the program's
// source. That finds renames and removals without running any service.
func compareNames(ctx context.Context, old, now version) (result, error) {
	before, err := readNames(ctx, old.dir)
	if err != nil {
		return result{}, err
	}
	after, err := readNames(ctx, now.dir)
	return diffNames(before, after), err
}

func diffNames(before, after names) (r result) {
	for name, kind := range before {
		if kind == "" {
			continue
		}
		r.compared++
		if _, kept := after[name]; !kept {
			r.breaks = append(r.breaks, "removed: "+kind+" "+name)
		}
	}
	return r
}

func readNames(ctx context.Context, dir string) (names, error) {
	const ownFiles = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}{{end}}`
	out, err := run(ctx, dir, "go", "list", "-buildvcs=false", "-deps", "-f", ownFiles, "./cmd/dedup")
	if err != nil {
		return nil, err
	}
	all := names{}
	for line := range strings.Lines(out) {
		file, err := parser.ParseFile(token.NewFileSet(), strings.TrimSpace(line), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		if file.Name.Name != "demo" && file.Name.Name != "devservices" {
			all.addFile(file)
		}
	}
	return all, nil
}

var (
	metricName = regexp.MustCompile(`^dedup_[a-z_]*[a-z]$`)
	headerName = regexp.MustCompile(`^dedup-[a-z0-9-]+$`)
	envName    = regexp.MustCompile(`^DEDUP_[A-Z_]+$`)
	jsonTag    = regexp.MustCompile(`\bjson:"(\w+)`)
	logMethod  = regexp.MustCompile(`^(?:Info|Warn|Error)(Context)?$`)
)

func (n names) addFile(file *ast.File) {
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.BasicLit:
			n.addLiteral(literal(node))
		case *ast.CallExpr:
			n.addLogFields(node)
		case *ast.KeyValueExpr:
			if file.Name.Name == "rules" {
				n.add(literal(node.Key), "flow rule key")
			}
		}
	}
}

func (n names) addLiteral(text string) {
	switch tag := jsonTag.FindStringSubmatch(text); {
	case tag != nil:
		n.add(tag[1], "JSON member")
	case metricName.MatchString(text):
		n.add(text, "metric or table")
	case headerName.MatchString(text):
		n.add(text, "header")
	case envName.MatchString(text):
		n.add(text, "environment variable")
	default:
		n.add(text, "")
	}
}

func (n names) addLogFields(call *ast.CallExpr) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !logMethod.MatchString(method.Sel.Name) {
		return
	}
	first := 1
	if strings.HasSuffix(method.Sel.Name, "Context") {
		first = 2
	}
	for i := first; i < len(call.Args); i += 2 {
		if key := literal(call.Args[i]); !strings.Contains(key, " ") {
			n.add(key, "log field")
		}
	}
}

func (n names) add(name, kind string) {
	if name != "" && n[name] == "" {
		n[name] = kind
	}
}

// literal returns the value of a string literal, and "" for any other expression.
func literal(e ast.Expr) (text string) {
	if lit, ok := e.(*ast.BasicLit); ok && lit.Kind == token.STRING {
		text, _ = strconv.Unquote(lit.Value)
	}
	return text
}
