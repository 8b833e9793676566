package config

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/rules"
)

const defaultsHead = `# dedup.yaml: every key with its default. Must be set: kafka.brokers, postgres.url.
# Environment variables override this file: postgres.url is DEDUP_POSTGRES_URL, lists are a,b and maps k=v,k=v.
# Durations: 500ms 30s 15m 12h 7d 10y. Sizes: 64KiB 10MiB.
# Omitted keys keep their defaults. An unknown key is an error.
`

// WriteDefaults writes a configuration file that has every key, its default and
// its meaning.
func WriteDefaults(w io.Writer) error {
	values := make([]Value, 0)
	for _, k := range Keys() {
		values = append(values, Value{Key: k, Written: k.Default})
	}
	text := defaultsHead + yamlOf(values, func(v Value) string {
		if v.Required {
			return "must be set: " + plain(v.Meaning)
		}
		return plain(v.Meaning)
	})
	text += typesYAML(nil) + "flows: []\n" + builtinComment("Your rules come first, then these built-in rules:")
	return write(w, text)
}

// WriteYAML writes a loadable file with each value's source, omitting secrets.
func (e *Effective) WriteYAML(w io.Writer) error {
	text := yamlOf(e.Values, func(v Value) string {
		comment := v.From()
		switch {
		case v.Required && v.From() == "default":
			comment = "must be set"
		case v.Hidden && v.Written.Text != "":
			comment += ", its password is not shown"
		case v.Hidden:
			comment += ", not shown"
		}
		return comment
	})
	return write(w, text+typesYAML(e.Config.DocumentTypes)+e.flowsYAML())
}

func typesYAML(types []doctype.Declaration) string {
	if len(types) == 0 {
		return doctype.Section + ": []\n"
	}

	var b strings.Builder
	b.WriteString(doctype.Section + ":\n")
	for _, d := range types {
		fmt.Fprintf(&b, "  - name: %s  # %s\n", scalarYAML(d.Value("name")), d.At)
		for _, name := range doctype.SettingNames()[1:] {
			if values := d.Settings[name]; len(values) == 1 {
				fmt.Fprintf(&b, "    %s: %s\n", name, scalarYAML(values[0]))
			} else if len(values) > 1 {
				fmt.Fprintf(&b, "    %s: %s\n", name, valueYAML(setting.Written{Shape: setting.List, Items: values}))
			}
		}
	}
	return b.String()
}

func (e *Effective) flowsYAML() string {
	var b strings.Builder
	b.WriteString("flows:")
	if len(e.Flows) == 0 {
		b.WriteString(" []")
	}
	b.WriteByte('\n')
	for i := range e.Flows {
		fmt.Fprintf(&b, "  - %s  # %s\n", ruleYAML(&e.Flows[i]), e.Flows[i].At)
	}
	if e.BuiltinRules {
		b.WriteString(builtinComment("built-in rules, applied after yours:"))
	}
	return b.String()
}

func write(w io.Writer, text string) error {
	if _, err := io.WriteString(w, text); err != nil {
		return fmt.Errorf("writing the configuration: %w", err)
	}
	return nil
}

// yamlOf writes keys in sections. Hidden secrets are commented out, so that loading the
// file does not set them to empty.
func yamlOf(values []Value, comment func(Value) string) string {
	var b strings.Builder
	var open []string // sections of the line before
	for _, v := range values {
		path := strings.Split(v.Path, ".")
		sections, name := path[:len(path)-1], path[len(path)-1]
		same := 0
		for same < len(open) && same < len(sections) && open[same] == sections[same] {
			same++
		}
		for i, s := range sections[same:] {
			fmt.Fprintf(&b, "%s%s:\n", indent(same+i), s)
		}
		open = sections
		line := indent(len(sections)) + name + ": " + valueYAML(v.Written)
		if v.Hidden && v.Written.Text == "" {
			line = indent(len(sections)) + "# " + name + ": ***"
		}

		var block string
		if v.Path == idsPath && len(v.Written.Pairs) > 0 { // a hub can have hundreds
			line = indent(len(sections)) + name + ":"
			block = blockYAML(v.Written.Pairs, len(path))
		}
		fmt.Fprintf(&b, "%-40s  # %s\n%s", line, comment(v), block)
	}
	return b.String()
}

// blockYAML writes a map with a line for each pair.
func blockYAML(pairs map[string]string, depth int) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		value := pairs[name]
		if !bareYAML.MatchString(strings.TrimPrefix(value, "/")) || strings.EqualFold(value, "null") {
			value = scalarYAML(value)
		}
		fmt.Fprintf(&b, "%s%s: %s\n", indent(depth), scalarYAML(name), value)
	}
	return b.String()
}

func indent(depth int) string { return strings.Repeat("  ", depth) }

func valueYAML(w setting.Written) string {
	switch w.Shape {
	case setting.List:
		items := make([]string, len(w.Items))
		for i, item := range w.Items {
			items[i] = scalarYAML(item)
		}
		return "[" + strings.Join(items, ", ") + "]"
	case setting.Map:
		pairs := make([]string, 0, len(w.Pairs))
		for _, name := range slices.Sorted(maps.Keys(w.Pairs)) {
			pairs = append(pairs, scalarYAML(name)+": "+scalarYAML(w.Pairs[name]))
		}
		return "{" + strings.Join(pairs, ", ") + "}"
	default:
		return scalarYAML(w.Text)
	}
}

var bareYAML = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_./-]*$`)

// scalarYAML quotes strings that YAML would misread, such as null.
func scalarYAML(s string) string {
	switch {
	case bareYAML.MatchString(s) && !strings.EqualFold(s, "null"):
		return s
	case s == "":
		return `""`
	case strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' }) || !utf8.ValidString(s):
		return strconv.QuoteToASCII(s)
	default:
		return "'" + strings.ReplaceAll(s, "'", "''") + "'"
	}
}

func ruleYAML(r *rules.Rule) string {
	texts := r.Texts()
	set := make([]string, len(texts))
	for i, t := range texts {
		set[i] = t.Name + ": " + valueYAML(setting.Written{Shape: t.Shape, Text: t.Value, Items: t.Items})
	}
	return "{" + strings.Join(set, ", ") + "}"
}

func builtinComment(head string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  # %s\n", head)
	for _, r := range rules.Builtin() {
		fmt.Fprintf(&b, "  # - %s\n", ruleYAML(&r))
	}
	return b.String()
}

var (
	aside = regexp.MustCompile(` \(\[[^\]]*\]\([^)]*\)\)`)
	link  = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
)

// plain converts Markdown to text and drops parenthesized links.
func plain(markdown string) string {
	return strings.ReplaceAll(link.ReplaceAllString(aside.ReplaceAllString(markdown, ""), "$1"), "`", "")
}
