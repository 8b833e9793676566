package topics

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
)

// pattern is topics.raw in parsed and compiled form.
type pattern struct {
	re   *regexp.Regexp
	tree *syntax.Regexp
	prog *syntax.Prog
}

const allowedPattern = `must be anchored on both sides, as in '^raw-ingest\.(.+)$'; put alternatives in brackets: '^(a|b)\.(.+)$'`

// parsePattern requires a fully anchored pattern; otherwise clean.raw-ingest.x
// would be filtered again. It checks the syntax tree, because `^a|b$` looks
// anchored but matches "axx" and "xxb".
func parsePattern(text string) (*pattern, error) {
	bad := func(allowed string) (*pattern, error) {
		return nil, &NameError{"topics.raw", text, allowed}
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return bad("must be a regular expression (RE2): " + err.Error())
	}
	if tree.Op != syntax.OpConcat || len(tree.Sub) < 3 ||
		tree.Sub[0].Op != syntax.OpBeginText || tree.Sub[len(tree.Sub)-1].Op != syntax.OpEndText {
		return bad(allowedPattern)
	}
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return bad("must be a regular expression (RE2): " + err.Error())
	}
	re, err := regexp.Compile(text)
	if err != nil {
		return bad("must be a regular expression (RE2): " + err.Error())
	}
	return &pattern{re: re, tree: tree, prog: prog}, nil
}

// parseTenant requires a leading ^ and one group. It returns nil for an empty
// pattern.
func parseTenant(text string) (*regexp.Regexp, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // any tenant
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, &NameError{"topics.tenant_from_topic", text, "must be a regular expression (RE2): " + err.Error()}
	}
	re, err := regexp.Compile(text)
	if err != nil || tree.Op != syntax.OpConcat || tree.Sub[0].Op != syntax.OpBeginText || re.NumSubexp() != 1 {
		return nil, &NameError{"topics.tenant_from_topic", text, `must begin with ^ and have one group, the tenant, as in '^raw-ingest\.([^.]+)\.'`}
	}
	return re, nil
}

// expansions compiles a program for every name that the template can produce,
// replacing each group reference with that group's expression. The result may
// match too many names but never too few.
func (p *pattern) expansions(template string) (*syntax.Prog, error) {
	var b strings.Builder
	for rest := template; rest != ""; {
		text, after, isGroup := strings.Cut(rest, "$")
		if !nameText(text) {
			return nil, errors.New("may contain only a-z A-Z 0-9 . _ - and groups such as $1")
		}
		b.WriteString(regexp.QuoteMeta(text))
		if !isGroup {
			break
		}
		name, tail, err := groupName(after)
		if err != nil {
			return nil, err
		}
		sub, err := p.group(name)
		if err != nil {
			return nil, err
		}
		b.WriteString("(?:" + sub.String() + ")")
		rest = tail
	}
	return program("^(?:" + b.String() + ")$")
}

// groupName parses the name after a $ as regexp.Expand does.
func groupName(s string) (name, rest string, err error) {
	if strings.HasPrefix(s, "{") {
		name, rest, ok := strings.Cut(s[1:], "}")
		if !ok || name == "" {
			return "", "", errors.New("has a ${ without a name and }")
		}
		return name, rest, nil
	}
	n := 0
	for n < len(s) && (scopeByte(s[n]) && s[n] != '.' && s[n] != '-') {
		n++
	}
	if n == 0 {
		return "", "", errors.New("has a $ without a group, as in $1")
	}
	return s[:n], s[n:], nil
}

// group resolves a group reference. An unknown one would silently expand to
// nothing: `clean.$1_x` refers to the group "1_x".
func (p *pattern) group(name string) (*syntax.Regexp, error) {
	n, err := strconv.Atoi(name)
	if err == nil && n == 0 {
		return nil, errors.New("may not use $0, the whole raw name; use a group, as in $1")
	}
	if sub := findGroup(p.tree, n, name); sub != nil {
		return sub, nil
	}
	return nil, fmt.Errorf("uses group $%s, which topics.raw does not have; write ${1} where letters, digits or _ follow", name)
}

func findGroup(t *syntax.Regexp, number int, name string) *syntax.Regexp {
	hasNumber := number > 0 && t.Cap == number
	hasName := name != "" && t.Name == name
	if t.Op == syntax.OpCapture && (hasNumber || hasName) {
		return t.Sub[0]
	}
	for _, sub := range t.Sub {
		if found := findGroup(sub, number, name); found != nil {
			return found
		}
	}
	return nil
}

// literal is the program of exactly one name.
func literal(name string) *syntax.Prog {
	prog, err := program("^" + regexp.QuoteMeta(name) + "$")
	if err != nil {
		return &syntax.Prog{}
	}
	return prog
}
