// Package doctype reads the kinds of documents that are declared in YAML: the built-in ones, and
// those of document_types. README.md specifies their keys.
package doctype

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/setting/yamlfile"
)

// Section is the key of the declarations in a configuration file.
const Section = "document_types"

const (
	maxTypes = 1000
	example  = `{name: stock, starts_with: "item;stock", class: state}`
)

// SettingNames lists the keys of a declaration, in the order in which they are shown.
func SettingNames() []string {
	return []string{
		"name", "match", "root", "namespace", "members", "starts_with", "class",
		"issuer", "series", "number", "date", "change", "ignore", "new_ids", "accounts", "payments",
	}
}

// Declaration is one type as it was written. Compile checks it.
type Declaration struct {
	Path     string // document_types[2]
	At       setting.Place
	Settings map[string][]string // a single value is a list of one

	places map[string]setting.Place // of each setting
}

// Value returns a setting that has a single value, or "".
func (d Declaration) Value(name string) string {
	if values := d.Settings[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// Parse reads a list of declarations. It reports those of a wrong shape to f, and leaves them out.
func Parse(f *yamlfile.File, list *yaml.Node) (all []Declaration) {
	switch {
	case yamlfile.IsNull(list):
		return nil
	case list.Kind != yaml.SequenceNode:
		f.Report(list, Section, "not a list; start each type with a dash: - "+example)
		return nil
	case len(list.Content) > maxTypes:
		f.Report(list, Section, fmt.Sprintf("%d types; declare at most %d", len(list.Content), maxTypes))
		return nil
	}

	for i, item := range list.Content {
		before := len(f.Problems)
		d := parseOne(f, yamlfile.Resolved(item), fmt.Sprintf("%s[%d]", Section, i))
		if len(f.Problems) == before {
			all = append(all, d)
		}
	}
	return all
}

func parseOne(f *yamlfile.File, item *yaml.Node, path string) Declaration {
	d := Declaration{Path: path, At: f.Place(item), Settings: map[string][]string{}, places: map[string]setting.Place{}}
	if item.Kind != yaml.MappingNode {
		f.Report(item, path, "not a type; write "+example)
		return d
	}

	for _, e := range f.Pairs(item, path) {
		written := f.Written(e.Value)
		d.places[e.Name] = written.At

		switch at := yamlfile.Join(path, e.Name); {
		case !slices.Contains(SettingNames(), e.Name):
			f.Report(e.Node, at, "unknown key; expected one of "+strings.Join(SettingNames(), ", "))
		case written.Shape == setting.Scalar:
			d.Settings[e.Name] = []string{written.Text}
		case written.Shape != setting.List:
			f.Report(e.Node, at, `write a value or a list of values, and alternative paths as "/a | /b"`)
		case len(written.Items) > 0:
			d.Settings[e.Name] = written.Items
		}
	}
	return d
}
