package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
)

// File collects the problems of one file.
type File struct {
	Name     string
	Problems setting.Problems
}

// Read reads a whole file up to a size limit. Errors omit the file name, which every
// problem already starts with.
func Read(name string, most int64) ([]byte, error) {
	r, err := os.Open(name)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	defer func() { _ = r.Close() }()
	text, err := io.ReadAll(io.LimitReader(r, most+1))
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	if int64(len(text)) > most {
		return nil, fmt.Errorf("larger than %s", setting.FormatSize(most))
	}
	return text, nil
}

// Fail reports what is wrong with the file as a whole.
func (f *File) Fail(why string) {
	f.Problems = append(f.Problems, setting.Problem{At: setting.Place{Name: f.Name}, Why: why})
}

// Report reports what is wrong with the setting at path, "" for the whole file.
func (f *File) Report(n *yaml.Node, path, why string) {
	if n != nil && strings.Contains(n.Value, "\u00a0") { // after a colon it turns a mapping into text
		why += "; the line has a no-break space: use a plain one"
	}
	f.Problems = append(f.Problems, setting.Problem{At: f.Place(n), Path: path, Why: why})
}

// Top returns the root of the single document in text. It returns nil if text is empty, or
// after reporting that it is invalid.
func (f *File) Top(text []byte) *yaml.Node {
	var root, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	switch err := decoder.Decode(&root); {
	case errors.Is(err, io.EOF):
		return nil // nothing but comments
	case err != nil:
		f.Fail("not YAML: " + strings.TrimPrefix(err.Error(), "yaml: ") + invisibleCause(text))
		return nil
	case len(root.Content) != 1:
		f.Fail("not one YAML document")
		return nil
	}
	if err := decoder.Decode(&second); !errors.Is(err, io.EOF) {
		f.Fail("more than one YAML document")
		return nil
	}
	if top := Resolved(root.Content[0]); !IsNull(top) {
		return top
	}
	return nil
}

// invisibleCause points out characters that break YAML but look like spaces.
func invisibleCause(text []byte) string {
	for i, line := range strings.Split(string(text), "\n") {
		switch {
		case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
			return fmt.Sprintf("; line %d is indented with a tab: use spaces", i+1)
		case strings.Contains(line, "\u00a0"):
			return fmt.Sprintf("; line %d has a no-break space: use a plain one", i+1)
		}
	}
	return ""
}

// Pair is one key of a mapping.
type Pair struct {
	Name  string
	Node  *yaml.Node // of the name
	Value *yaml.Node
}

// Pairs returns a mapping's entries. Duplicate keys are reported and skipped.
func (f *File) Pairs(n *yaml.Node, path string) []Pair {
	var all []Pair
	for i := 0; i+1 < len(n.Content); i += 2 {
		name := Resolved(n.Content[i])
		switch {
		case name.Kind != yaml.ScalarNode:
			f.Report(name, path, "a key must be a word")
		case slices.ContainsFunc(all, func(p Pair) bool { return p.Name == name.Value }):
			f.Report(name, Join(path, name.Value), "written twice in one section")
		default:
			all = append(all, Pair{name.Value, name, Resolved(n.Content[i+1])})
		}
	}
	return all
}

// Written returns the node's unparsed value.
func (f *File) Written(n *yaml.Node) setting.Written {
	w := setting.Written{At: f.Place(n), Shape: setting.Nested}
	switch n.Kind { //nolint:exhaustive // a document and an alias are never met here
	case yaml.ScalarNode:
		w.Shape, w.Text = setting.Scalar, n.Value
		if IsNull(n) {
			w.Shape, w.Text = setting.Nothing, ""
		}
	case yaml.SequenceNode:
		for _, item := range n.Content {
			item = Resolved(item)
			if item.Kind != yaml.ScalarNode {
				return w
			}
			w.Items = append(w.Items, item.Value)
		}
		w.Shape = setting.List
	case yaml.MappingNode:
		w.Pairs = map[string]string{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			name, value := Resolved(n.Content[i]), Resolved(n.Content[i+1])
			if name.Kind != yaml.ScalarNode || value.Kind != yaml.ScalarNode {
				return w
			}
			w.Pairs[name.Value] = value.Value
		}
		w.Shape = setting.Map
	}
	return w
}

// Place returns the node's file and line.
func (f *File) Place(n *yaml.Node) setting.Place { return setting.Place{Name: f.Name, Line: n.Line} }

// Resolved follows an alias. Cycles are harmless because callers read to a fixed depth.
func Resolved(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode && n.Alias != nil {
		return n.Alias
	}
	return n
}

// IsNull reports whether nothing was written.
func IsNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// Join appends name to a dotted path.
func Join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
