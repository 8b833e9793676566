package config

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/setting/yamlfile"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/rules"
)

// maxFile bounds a configuration file; 4096 rules take half a megabyte.
const maxFile = 4 << 20

// file is a parsed configuration file and its problems.
type file struct {
	yamlfile.File
	values map[string]setting.Written // by path, of known keys only
	flows  []rules.Rule
	types  []doctype.Declaration
}

// readFile parses the file into known keys.
func readFile(name string, known []key) file {
	f := file{Name: name, values: map[string]setting.Written{}}
	text, err := yamlfile.Read(name, maxFile)
	if err != nil {
		f.Fail(err.Error())
		return f
	}
	if top := f.Top(text); top != nil {
		f.section(top, "", known)
	}
	return f
}

// section reads the keys below path, "" for the whole file.
func (f *file) section(n *yaml.Node, path string, known []key) {
	names := namesBelow(path, known)
	if yamlfile.IsNull(n) {
		return // a section without keys
	}
	if n.Kind != yaml.MappingNode {
		f.Report(n, path, "not a section; known keys are "+strings.Join(names, ", "))
		return
	}
	for _, e := range f.Pairs(n, path) {
		child := yamlfile.Join(path, e.Name)
		switch i := slices.IndexFunc(known, func(k key) bool { return k.path == child }); {
		case child == idsPath && e.Value.Kind == yaml.MappingNode:
			f.values[child] = f.ids(e.Value)
		case i >= 0:
			f.values[child] = f.Written(e.Value)
		case child == "flows":
			f.rules(e.Value)
		case child == doctype.Section:
			f.types = doctype.Parse(&f.File, e.Value)
		case !slices.Contains(names, e.Name):
			f.Report(e.Node, child, "unknown key; expected one of "+strings.Join(names, ", "))
		default:
			f.section(e.Value, child, known)
		}
	}
}

// namesBelow are the keys and sections directly below path.
func namesBelow(path string, known []key) []string {
	var names []string
	for _, k := range known {
		rest, below := strings.CutPrefix(k.path, path+".")
		if path == "" {
			rest, below = k.path, true
		}
		name, _, _ := strings.Cut(rest, ".")
		if below && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if path == "" {
		names = append(names, doctype.Section, "flows")
	}
	return names
}

func (f *file) rules(n *yaml.Node) {
	if yamlfile.IsNull(n) {
		return
	}
	if n.Kind != yaml.SequenceNode {
		f.Report(n, "flows", "not a list; write one rule a line: - {match: \"acme:*\", window: 7d}")
		return
	}
	for i, item := range n.Content {
		path := fmt.Sprintf("flows[%d]", i)
		item = yamlfile.Resolved(item)
		if item.Kind != yaml.MappingNode {
			f.Report(item, path, `not a rule; write {match: "acme:*", window: 7d}`)
			continue
		}
		var entries []setting.Entry
		for _, e := range f.Pairs(item, path) {
			entries = append(entries, setting.Entry{Name: e.Name, Value: f.Written(e.Value)})
		}
		rule, problems := rules.Read(path, f.Place(item), entries)
		f.flows = append(f.flows, rule)
		f.Problems = append(f.Problems, problems...)
	}
}
