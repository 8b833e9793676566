package topics

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"dedupledger/internal/core/acl"
)

// Names holds the topic names from the topics block of the configuration.
type Names struct {
	Raw        string // pattern, anchored on both sides: '^raw-ingest\.(.+)$'
	Operator   string // receipts of operator actions: dedup-operator
	Clean      string // template over the pattern's groups: clean.$1
	Duplicates string // template over the groups, {tenant} and {flow}
	DeadLetter string // likewise
	// TenantFromTopic is a pattern, anchored at its start, whose one group is the
	// tenant that a raw topic's records must have; "" for any.
	TenantFromTopic string
}

// NameError is an invalid setting. Field is its configuration key, and Allowed
// describes the valid values.
type NameError struct {
	Field, Value, Allowed string
}

func (e *NameError) Error() string {
	return fmt.Sprintf("%s: %q: %s", e.Field, e.Value, e.Allowed)
}

// LoopError is a NameError for an output that would match the raw pattern.
type LoopError struct{ NameError }

// Unwrap is the NameError.
func (e *LoopError) Unwrap() error { return &e.NameError }

func loop(field, value, raw, name string) error {
	return &LoopError{NameError{field, value, fmt.Sprintf(
		"must not make a name that topics.raw %q matches, as it could with %q: the filter would read its own output", raw, name)}}
}

// ErrRoute says that a raw topic has no clean topic: its name does not match
// the pattern, or the name made from it cannot be used.
var ErrRoute = errors.New("no route")

// Router maps raw topics to their outputs. It is safe for concurrent use, and immutable unless it
// comes from Following.
type Router struct {
	names      Names
	raw        *pattern
	duplicates template
	deadLetter template
	tenant     *regexp.Regexp // nil: any
	kinds      kinds
	fixed      fixedScopes
	intake     intake
	routes     *routeCache
	entries    Entries
	follower   *follower // set by Following
}

// New compiles and validates the names. No output or operator topic may match the
// raw pattern or collide with another. Every scope must yield a valid topic name,
// and {tenant} must keep tenants apart. The error joins a NameError for each
// problem.
func New(n Names) (*Router, error) {
	var errs []error
	if !validName(n.Operator) {
		errs = append(errs, &NameError{"topics.operator", n.Operator, allowedName})
	}
	duplicates, err := parseTemplate("topics.duplicates", n.Duplicates)
	errs = appendError(errs, err)
	deadLetter, err := parseTemplate("topics.dead_letter", n.DeadLetter)
	errs = appendError(errs, err)
	tenant, err := parseTenant(n.TenantFromTopic)
	errs = appendError(errs, err)
	pattern, err := parsePattern(n.Raw)
	if errs = appendError(errs, err); pattern == nil {
		return nil, errors.Join(errs...)
	}
	if pattern.re.MatchString(n.Operator) {
		errs = append(errs, &NameError{"topics.raw", n.Raw, fmt.Sprintf("must not match topics.operator %q", n.Operator)})
	}
	names := []*named{{field: "topics.operator", text: n.Operator, prog: literal(n.Operator)}}
	for _, t := range []*template{&duplicates, &deadLetter} {
		if made, err := pattern.named(t); err != nil {
			errs = append(errs, &NameError{t.field, t.text, err.Error()})
		} else if made != nil {
			names = append(names, made)
		}
	}
	errs = append(errs, checkNames(pattern, n, names)...)
	errs = append(errs, n.checkClean(pattern, names)...)
	if items := n.Operator + itemsSuffix; len(errs) == 0 && pattern.re.MatchString(items) {
		errs = append(errs, &NameError{"topics.raw", n.Raw, fmt.Sprintf("must not match the items topic %q, which is named after topics.operator", items)})
	}
	clean, err := pattern.expansions(n.Clean)
	if len(errs) == 0 && err != nil {
		errs = append(errs, &NameError{"topics.clean", n.Clean, err.Error()}) // checkClean normally reports this
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return &Router{
		routes: new(routeCache),
		names:  n, raw: pattern, duplicates: duplicates, deadLetter: deadLetter, tenant: tenant,
		kinds: kinds{clean, names[1].prog, names[2].prog}, // names[0] is the operator topic
	}, nil
}

func appendError(errs []error, err error) []error {
	if err != nil {
		errs = append(errs, err)
	}
	return errs
}

// Pattern matches all raw topics, for the consumer's subscription.
func (r *Router) Pattern() string {
	names := r.Listed()
	if len(names) == 0 {
		return r.names.Raw
	}
	for i := range names {
		names[i] = regexp.QuoteMeta(names[i])
	}
	return "(?:" + r.names.Raw + ")|^(?:" + strings.Join(names, "|") + ")$"
}

// RawNames returns the ACL resource that covers the topics of the raw pattern: its
// literal prefix, or "*" if it has none.
func (r *Router) RawNames() acl.Name {
	re, err := regexp.Compile(strings.TrimPrefix(r.names.Raw, "^"))
	if err != nil {
		return acl.Named("*")
	}
	if prefix, _ := re.LiteralPrefix(); prefix != "" {
		return acl.Prefix(prefix)
	}
	return acl.Named("*")
}

// Operator is the topic that holds the receipts of operator actions.
func (r *Router) Operator() string { return r.names.Operator }

// IsRaw reports whether the topic is to be filtered.
func (r *Router) IsRaw(topic string) bool {
	return r.Now().selects(topic) || r.raw.re.MatchString(topic)
}

// PerTenant reports whether an output name depends on the record's tenant. If so,
// not all outputs are known in advance.
func (r *Router) PerTenant() bool {
	return r.duplicates.uses(pieceTenant) || r.deadLetter.uses(pieceTenant)
}

// PerFlow reports whether an output name depends on the record's flow.
func (r *Router) PerFlow() bool {
	return r.duplicates.uses(pieceFlow) || r.deadLetter.uses(pieceFlow)
}

// Clean is the clean topic of a raw one; errors wrap ErrRoute.
func (r *Router) Clean(raw string) (string, error) {
	route, err := r.Route(raw)
	if err != nil {
		return "", err
	}
	return route.Clean, nil
}

// Outputs are the topics that a raw topic needs before its first record: see
// Route.Known.
func (r *Router) Outputs(raw string) ([]string, error) {
	route, err := r.Route(raw)
	if err != nil {
		return nil, err
	}
	return route.Known(), nil
}

// named is an output setting with a program that matches all its possible names.
type named struct {
	field, text string
	prog        *syntax.Prog
	varies      bool // more than one name
}

const allowedName = "must be a topic name: 1 to 249 characters of a-z A-Z 0-9 . _ -"

// named compiles a template. It returns nil for one that failed to parse.
func (p *pattern) named(t *template) (*named, error) {
	if len(t.pieces) == 0 {
		return nil, nil //nolint:nilnil // reported already
	}
	varies := t.perScope() || t.uses(pieceGroup)
	if !varies && !validName(t.text) {
		return nil, errors.New(allowedName)
	}
	expression, err := t.expression(p.groupExpression)
	if err != nil {
		return nil, err
	}
	prog, err := program(expression)
	if err != nil {
		return nil, err
	}
	for _, no := range []string{".", ".."} {
		if _, both := common(prog, literal(no)); both {
			return nil, fmt.Errorf("could make %q, which is not a valid topic name; put text before the variables, as in duplicates.{tenant}", no)
		}
	}
	return &named{t.field, t.text, prog, varies}, nil
}

func (p *pattern) groupExpression(name string) (string, error) {
	sub, err := p.group(name)
	if err != nil {
		return "", err
	}
	return sub.String(), nil
}

// checkNames checks duplicates and dead-letter against the raw pattern, the
// operator topic and each other.
func checkNames(p *pattern, n Names, names []*named) (errs []error) {
	for i, f := range names {
		name, both := common(f.prog, p.prog)
		switch {
		case f.field == "topics.operator":
		case both && f.varies:
			errs = append(errs, loop(f.field, f.text, n.Raw, name))
		case both:
			errs = append(errs, &LoopError{NameError{"topics.raw", n.Raw, fmt.Sprintf("must not match %s %q", f.field, f.text)}})
		}
		for _, g := range names[:i] {
			name, both := common(f.prog, g.prog)
			switch {
			case both && (f.varies || g.varies):
				errs = append(errs, &NameError{f.field, f.text, fmt.Sprintf("must not make a name that %s %q can make too, as it could with %q", g.field, g.text, name)})
			case both:
				errs = append(errs, &NameError{f.field, f.text, "must differ from " + g.field})
			}
		}
	}
	return errs
}

func (n Names) checkClean(p *pattern, names []*named) []error {
	if strings.ContainsAny(n.Clean, "{}") && !strings.Contains(n.Clean, "${") {
		return []error{&NameError{"topics.clean", n.Clean, "may use the groups of topics.raw ($1), not {tenant} or {flow}"}}
	}
	results, err := p.expansions(n.Clean)
	if err != nil {
		return []error{&NameError{"topics.clean", n.Clean, err.Error()}}
	}
	var errs []error
	if name, both := common(results, p.prog); both {
		errs = append(errs, loop("topics.clean", n.Clean, n.Raw, name))
	}
	for _, f := range names {
		if name, both := common(results, f.prog); both {
			errs = append(errs, &NameError{"topics.clean", n.Clean, fmt.Sprintf("must not be able to make %q of %s %q", name, f.field, f.text)})
		}
	}
	return errs
}
