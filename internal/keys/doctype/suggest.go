package doctype

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// What the paths of the fields are usually like, best first.
var (
	numberPaths = expressions(`(invoice|order|document|doc|bill|message|msg).?(number|num|no|nr|id)$`,
		`[/@](number|numero|nummer|folio|no|nr)$`, `[/@](uuid|id)$`, `(number|numero|nummer)$`)
	issuerPaths = expressions(issuerWords+`.*(vat|tax|rfc|cnpj|gln|id|identifier|number)$`, issuerWords)
	datePaths   = expressions(`(issue|invoice|order|document).?date$`, `.`)
)

const issuerWords = `(issuer|seller|supplier|vendor|biller|sender|emisor|emit|/from)`

func expressions(texts ...string) (all []*regexp.Regexp) {
	for _, text := range texts {
		all = append(all, regexp.MustCompile("(?i)"+text))
	}
	return all
}

// Root says what files of one kind share: the root element with its namespace, or two members of JSON.
// It is "" if no declaration could recognise the file.
func (o *Outline) Root() string {
	switch {
	case o.root == "":
		return strings.Join(o.members(), ", ")
	case !xmlName.MatchString(o.root) || o.root == sbdhRoot:
		return ""
	}
	return o.root + " " + familyOf(o.namespace)
}

func (o *Outline) members() (all []string) {
	for _, path := range o.paths {
		steps := strings.SplitN(path, "/", 4)
		n := 2
		if steps[1] == anyName { // a list of objects
			n = 3
		}
		if len(steps) >= n {
			all = append(all, strings.Join(steps[:n], "/"))
		}
	}

	all = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(all))), func(path string) bool { return !o.canDeclare(path) })
	if number := guess(all, numberPaths); number != "" {
		all = append([]string{number}, slices.DeleteFunc(all, func(path string) bool { return path == number })...)
	}
	return all[:min(len(all), 2)]
}

func (o *Outline) canDeclare(path string) bool {
	var t Type
	if o.root != "" {
		t.roots = []string{o.root}
	}
	return t.wrongPath(path) == "" && !strings.Contains(path, "|") && path == strings.TrimSpace(path)
}

// Add takes in the fields of another file of the kind.
func (o *Outline) Add(other *Outline) {
	o.files++
	for _, path := range other.paths {
		if o.found.lacks(path) {
			if len(o.paths) == maxOutlineFields {
				continue
			}
			o.paths = append(o.paths, path)
			o.found[path] = other.found[path]
		}

		o.filesWith[path]++
		if known, text := o.samples[path], other.samples[path][0]; len(known) < maxSamples && !slices.Contains(known, text) {
			o.samples[path] = append(known, text)
		}
		if other.found[path].several {
			o.found[path] = value{several: true}
		}
	}
}

// common returns the paths that most files have.
func (o *Outline) common() []string {
	return slices.DeleteFunc(slices.Clone(o.paths), func(path string) bool { return 2*o.filesWith[path] <= o.files })
}

var notInName = regexp.MustCompile(`^[^a-z]+|[^a-z0-9]+`)

// Name suggests a name for the type.
func (o *Outline) Name() string {
	name := notInName.ReplaceAllString(strings.ToLower(cmp.Or(o.root, "json")), "")
	if name == "" || name == "set" {
		return "xml"
	}
	return name[:min(len(name), 30)]
}

// Suggest returns the lines of a declaration to start from.
func (o *Outline) Suggest(name string) string {
	var b strings.Builder
	write := func(setting, value string) {
		if value != "" {
			fmt.Fprintf(&b, "  %s: %s\n", setting, quoted(value))
		}
	}

	fmt.Fprintf(&b, "- name: %s\n", quoted(name))
	write("root", o.root)
	write("namespace", o.namespace)
	if o.root == "" {
		members := o.members()
		for i := range members {
			members[i] = quoted(members[i])
		}
		fmt.Fprintf(&b, "  members: [%s]\n", strings.Join(members, ", "))
	}

	single := slices.DeleteFunc(o.common(), func(path string) bool { return o.found[path].first == "" || !o.canDeclare(path) })
	issuer := guess(single, issuerPaths)
	single = slices.DeleteFunc(single, func(path string) bool { return path == issuer })
	number := guess(single, numberPaths)
	if number == "" {
		return b.String() + "  class: state  # equal files pass; once holds them\n"
	}

	dates := slices.DeleteFunc(single, func(path string) bool { return path == number || !isDate.MatchString(o.found[path].first) })
	b.WriteString("  class: money  # or versions, once, state\n")
	b.WriteString(o.guessLine("issuer", issuer))
	b.WriteString(o.guessLine("number", number))
	b.WriteString(o.guessLine("date", guess(dates, datePaths)))
	return b.String()
}

// guessLine shows values beside a path, because its name alone can hide that it is an article number or an account.
func (o *Outline) guessLine(setting, path string) string {
	const maxShown = 40 // characters; a UUID has 36
	if path == "" {
		return ""
	}

	var shown []string
	for _, text := range o.samples[path] {
		if characters := []rune(text); len(characters) > maxShown {
			text = string(characters[:maxShown]) + "…"
		}
		shown = append(shown, strconv.Quote(text))
	}

	comment := "such as " + strings.Join(shown, ", ")
	if files := o.filesWith[path]; len(shown) == 1 && files > 1 {
		comment = fmt.Sprintf("always %s, in %d files", shown[0], files)
	}
	return fmt.Sprintf("  %s: %s  # %s\n", setting, quoted(path), comment)
}

// guess returns the shallowest of the paths that the best expression matches, or "".
func guess(paths []string, expressions []*regexp.Regexp) string {
	for _, e := range expressions {
		matches := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !e.MatchString(path) })
		if len(matches) > 0 {
			return slices.MinFunc(matches, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
		}
	}
	return ""
}

var (
	isDate    = regexp.MustCompile(`^(20\d\d(-\d\d-\d\d|[01]\d[0-3]\d$)|\d\d?[./]\d\d?[./]20\d\d)`)
	plainYAML = regexp.MustCompile(`^[/A-Za-z][\w/@*.~-]*$`)
)

// quoted makes a file's text safe for YAML and for a terminal.
func quoted(text string) string {
	if plainYAML.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}
