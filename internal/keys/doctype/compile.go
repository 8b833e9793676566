package doctype

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// The classes of docs/engineer/when-a-document-comes-again.md.
const (
	Money    = "money"
	Versions = "versions"
	Once     = "once"
	State    = "state"
)

const sbdhRoot = "StandardBusinessDocument"

// Type is a checked declaration. It is read-only.
type Type struct {
	Declaration
	Name, Class string
	Builtin     bool
	Ignore      []string    // paths
	Hash        msgkey.Mode // leaves them out

	roots, namespaces, starts []string
	members, change           []string // conditions: a path, or path=value
	issuer, series, number    []field
	date                      field
	accounts, newIDs          []string
	withoutIDs                msgkey.Mode // Hash without the number and newIDs
	paths                     *pathTree
}

// field has alternative paths. The first one with a value counts.
type field []string

// Numbered reports whether the type's documents have a number.
func (t *Type) Numbered() bool { return len(t.number) > 0 || t == idocInvoice || t.isNACHA() }

// OrdersPayments reports whether the receiver moves money for each of the type's files that it gets.
func (t *Type) OrdersPayments() bool {
	return t.Value("payments") == "true" || docalias.OrdersPayments(t.Name)
}

// CheckClass returns why the type cannot have a class, or "".
func (t *Type) CheckClass(class string) string {
	switch {
	case !slices.Contains([]string{Money, Versions, Once, State}, class):
		return "write one of the classes money, versions, once and state"
	case !t.Numbered() && (class == Money || class == Versions):
		return "this class needs the path of a number, in XML or JSON; without one, write once or state"
	}
	return ""
}

// IsName tells the name of a type from those of EDIFACT, X12 and UBL, which never start with a small letter.
func IsName(name string) bool { return name != "" && name[0] >= 'a' && name[0] <= 'z' }

// Compile checks declarations.
func Compile(declared []Declaration) (types []*Type, problems setting.Problems) {
	for _, d := range declared {
		c := compiler{Type: &Type{Declaration: d, Name: d.Value("name"), Class: d.Value("class")}}
		c.checkSettings()
		c.readRecognition()
		if len(c.problems) == 0 { // paths depend on the syntax
			c.readFields()
			c.readHashes()
			c.checkAgainst(types)
		}

		types = append(types, c.Type)
		problems = append(problems, c.problems...)
	}
	return types, problems
}

// Problem describes a wrong setting, with its line.
func (d Declaration) Problem(name, value, why string) setting.Problem {
	p := setting.Problem{At: cmp.Or(d.places[name], d.At), Path: d.Path + "." + name, Why: why}
	if value != "" {
		p.Value = fmt.Sprintf("%.200q", value)
	}
	return p
}

type compiler struct {
	*Type
	problems setting.Problems
}

func (c *compiler) report(name, value, why string) {
	c.problems = append(c.problems, c.Problem(name, value, why))
}

func (c *compiler) has(name string) bool { return len(c.Settings[name]) > 0 }

var typeName = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,39}$`)

func (c *compiler) checkSettings() {
	if !typeName.MatchString(c.Name) {
		c.report("name", c.Name, "write up to 40 of a-z, 0-9, dot, dash and underscore, starting with a letter")
	}
	if c.Name == "set" || c.Name == idocInvoice.Name { // keys of batches and IDocs have these
		c.report("name", c.Name, "is reserved; choose another name")
	}

	for _, name := range []string{"name", "class", "payments"} {
		if len(c.Settings[name]) > 1 {
			c.report(name, "", "write one value, not a list")
		}
	}
	if value := c.Value("payments"); c.has("payments") && value != "true" && value != "false" {
		c.report("payments", value, "write true or false")
	}
	for _, name := range []string{"issuer", "series", "date", "change", "new_ids"} {
		if c.has(name) && !c.has("number") {
			c.report(name, "", "has no effect without a number; add number, or remove this")
		}
	}
}

func (c *compiler) readRecognition() {
	c.roots = alternatives(c.Settings["root"]...)
	c.namespaces = alternatives(c.Settings["namespace"]...)
	c.starts = c.Settings["starts_with"]

	ways := slices.DeleteFunc([]string{"root", "members", "starts_with"}, func(name string) bool { return !c.has(name) })
	if len(ways) != 1 {
		c.report("root", "", "write exactly one of root (for XML), members (for JSON) and starts_with (for other files)")
	}
	if c.has("namespace") && !c.has("root") {
		c.report("namespace", "", "only XML has one; add root, or remove this")
	}

	for _, root := range c.roots {
		if !xmlName.MatchString(root) {
			c.report("root", root, "write the root element's name without prefix or slash, as Invoice")
		} else if root == sbdhRoot {
			c.report("root", root, "is an envelope; name the document inside it")
		}
	}
	for _, start := range c.starts {
		if start == "" || len(start) > maxStart {
			c.report("starts_with", start, "write 1 to "+strconv.Itoa(maxStart)+" bytes of the file's start")
		} else if start[0] == '<' || strings.HasPrefix(start, `{"`) || strings.Trim(start, "{[") == "" {
			c.report("starts_with", start, "recognise XML by root, and JSON by members")
		}
	}
}

func (c *compiler) readFields() {
	c.members = c.conditions("members")
	c.change = c.conditions("change")
	c.issuer = c.fields("issuer")
	c.series = c.fields("series")
	c.number = c.fields("number")
	c.date = slices.Concat(c.fields("date")...)
	c.accounts = slices.Concat(c.fields("accounts")...)

	if why := c.CheckClass(c.Class); why != "" {
		c.report("class", c.Class, why)
	}
	c.paths = &pathTree{}
	c.addPathsTo(c.paths)
}

func (c *compiler) readHashes() {
	c.Ignore = slices.Concat(c.fields("ignore")...)
	c.newIDs = slices.Concat(c.fields("new_ids")...)
	if len(c.problems) > 0 {
		return
	}

	identifying := slices.Concat(slices.Concat(c.issuer, c.series, c.number)...)
	for _, ignored := range c.Ignore {
		for _, path := range slices.Concat(identifying, c.accounts) {
			if contains(ignored, path) {
				c.report("ignore", ignored, "would hide a change of "+path+"; name only what differs in a resend")
			}
		}
	}

	c.Hash = c.hashWithout("ignore", c.Ignore)
	if len(c.newIDs) > 0 {
		c.withoutIDs = c.hashWithout("new_ids", slices.Concat(c.Ignore, c.newIDs, c.number[len(c.number)-1]))
	}
}

func bodyHash() msgkey.Mode {
	mode, _ := msgkey.NewMode(msgkey.HashBody) // a known name
	return mode.For(msgkey.Version6)
}

func (c *compiler) hashWithout(name string, paths []string) msgkey.Mode {
	mode, err := bodyHash().Ignoring(paths)
	if refused, ok := errors.AsType[*msgkey.OptionError](err); ok {
		c.report(name, refused.Value, refused.Why)
	}
	return mode
}

// checkAgainst refuses a type that repeats an earlier one.
func (c *compiler) checkAgainst(earlier []*Type) {
	for _, t := range earlier {
		if t.Name == c.Name {
			c.report("name", c.Name, "is also declared at "+t.At.String()+"; choose another name")
			return
		}

		sameFlows := t.Settings["match"] == nil || slices.Equal(t.Settings["match"], c.Settings["match"])
		if sameFlows && t.hides(c.Type) {
			c.report("name", c.Name, fmt.Sprintf("never applies, because %s (%s) takes all its files; "+
				"put the narrower type first, or tell them apart by namespace, members or match", t.Name, t.At))
			return
		}
	}
}

func (c *compiler) fields(name string) (all []field) {
	for _, item := range c.Settings[name] {
		paths := alternatives(item)
		for _, path := range paths {
			c.checkPath(name, path)
		}
		all = append(all, paths)
	}
	return all
}

func (c *compiler) conditions(name string) (all []string) {
	items := c.Settings[name]
	if name == "change" {
		items = alternatives(items...)
	}

	for _, item := range items {
		path, value, compares := strings.Cut(item, "=")
		path = strings.TrimSpace(path)
		if name == "members" && !strings.HasPrefix(path, "/") {
			path = "/" + path
		}
		c.checkPath(name, path)

		if strings.Contains(item, "|") {
			c.report(name, item, "a file must have all the members; declare a type for each alternative")
		}
		if compares {
			path += "=" + collapsed(value)
		}
		all = append(all, path)
	}
	return all
}

func (c *compiler) checkPath(name, path string) {
	if why := c.wrongPath(path); why != "" {
		c.report(name, path, why)
	}
}

// alternatives splits items at each |.
func alternatives(items ...string) (all []string) {
	for _, item := range items {
		for one := range strings.SplitSeq(item, "|") {
			all = append(all, strings.TrimSpace(one))
		}
	}
	return all
}
