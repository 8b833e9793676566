package topics

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Route is where the records of one raw topic go. It is immutable and safe for
// concurrent use.
type Route struct {
	Raw, Clean string
	Tenant     string // that every record must have; "" for any
	Scope      Scope  // of every record; zero if they have several

	// Both are set if the topic's entry says where its tenant is.
	TenantFrom TenantSource
	Flow       string

	duplicates, deadLetter template
	writes                 *regexp.Regexp // duplicates and dead-letters of any scope
}

// Route derives a raw topic's output names. It repeats New's loop check as a safeguard
// and checks name lengths, which depend on the raw name. Errors wrap ErrRoute.
func (r *Router) Route(raw string) (*Route, error) {
	r = r.Now()
	if t := r.routes.get(raw); t != nil {
		return t, nil
	}

	t, err := r.derive(raw)
	if err == nil {
		r.routes.put(t)
	}
	return t, err
}

func (r *Router) derive(raw string) (*Route, error) {
	t, err := r.name(raw)
	if err != nil {
		return nil, err
	}
	if err := r.applyEntry(t); err != nil {
		return nil, err
	}
	if err := r.checkClean(t); err != nil {
		return nil, err
	}
	if scope, fixed := r.FixedScope(raw); fixed {
		t.Scope, t.Tenant = scope, scope.Tenant
		t.duplicates, t.deadLetter = t.duplicates.of(scope), t.deadLetter.of(scope)
	}
	var alternatives []string
	for _, out := range []*template{&t.duplicates, &t.deadLetter} {
		expression, err := r.checkFilled(t, out)
		if err != nil {
			return nil, err
		}
		alternatives = append(alternatives, expression)
	}
	if t.writes, err = regexp.Compile(strings.Join(alternatives, "|")); err != nil {
		return nil, fmt.Errorf("outputs of topic %q: %w: %w", raw, err, ErrRoute)
	}
	if t.writes.MatchString(t.Clean) {
		return nil, fmt.Errorf("topics.clean %q yields %q for topic %q, which is a duplicates or dead-letter topic: %w", r.names.Clean, t.Clean, raw, ErrRoute)
	}
	return t, nil
}

// name fills a raw topic into the templates.
func (r *Router) name(raw string) (*Route, error) {
	if r.selects(raw) && !r.raw.re.MatchString(raw) {
		return r.listedRoute(raw), nil
	}
	match := r.raw.re.FindStringSubmatchIndex(raw)
	if match == nil {
		return nil, fmt.Errorf("topic %q does not match topics.raw %q: %w", raw, r.names.Raw, ErrRoute)
	}
	expand := func(text string) string { return string(r.raw.re.ExpandString(nil, text, raw, match)) }
	group := func(name string) string { return expand("${" + name + "}") }
	t := &Route{
		Raw: raw, Clean: expand(r.names.Clean),
		duplicates: r.duplicates.fill(group), deadLetter: r.deadLetter.fill(group),
	}
	if _, listed := r.fixed.listed[raw]; listed || r.entries[raw].Tenant == TenantNone {
		return t, nil
	}
	var err error
	t.Tenant, err = r.tenantOf(raw)
	return t, err
}

// tenantOf extracts the tenant from a raw topic's name.
func (r *Router) tenantOf(raw string) (string, error) {
	if r.tenant == nil {
		return "", nil
	}
	match := r.tenant.FindStringSubmatch(raw)
	if match == nil {
		return "", fmt.Errorf("topic %q does not match topics.tenant_from_topic %q, so its tenant is unknown; rename the topic or widen the pattern: %w",
			raw, r.names.TenantFromTopic, ErrRoute)
	}
	if _, err := ParseScope(match[1] + ":x"); err != nil {
		return "", fmt.Errorf("topics.tenant_from_topic %q yields the invalid tenant %.80q for topic %q: %w", r.names.TenantFromTopic, match[1], raw, ErrRoute)
	}
	return match[1], nil
}

func (r *Router) checkClean(t *Route) error {
	switch {
	case !validName(t.Clean):
		return fmt.Errorf("topics.clean %q yields %.300q for topic %q, which is not a valid topic name: %w", r.names.Clean, t.Clean, t.Raw, ErrRoute)
	case r.IsRaw(t.Clean):
		return fmt.Errorf("topics.clean %q yields %q for topic %q, which would be filtered again: %w", r.names.Clean, t.Clean, t.Raw, ErrRoute)
	case t.Clean == r.names.Operator:
		return fmt.Errorf("topics.clean %q yields %q for topic %q, which is topics.operator: %w", r.names.Clean, t.Clean, t.Raw, ErrRoute)
	case t.Clean == r.Items():
		return fmt.Errorf("topics.clean %q yields %q for topic %q, which is the items topic: %w", r.names.Clean, t.Clean, t.Raw, ErrRoute)
	default:
		return nil
	}
}

// checkFilled checks a template whose groups are filled in, and returns the
// expression of its names.
func (r *Router) checkFilled(t *Route, out *template) (string, error) {
	refuse := func(why string) (string, error) {
		return "", fmt.Errorf("%s %q %s for topic %q: %w", out.field, out.text, why, t.Raw, ErrRoute)
	}
	if longest := out.longest(); longest > maxTopicName {
		return refuse(fmt.Sprintf("makes names of up to %d characters, more than the %d of a topic name,", longest, maxTopicName))
	}
	if name := out.name(Scope{}); !validName(name) {
		return refuse(fmt.Sprintf("yields %.300q, which is not a valid topic name,", name))
	}
	if name := out.name(Scope{}); r.IsRaw(name) && !out.perScope() {
		return refuse(fmt.Sprintf("can make %q, which would be filtered again,", name))
	}
	expression, err := out.expression(nil)
	if err != nil {
		return "", err
	}
	prog, err := program(expression)
	if err != nil {
		return "", err
	}
	if name, both := common(prog, r.raw.prog); both {
		return refuse(fmt.Sprintf("can make %q, which would be filtered again,", name))
	}
	return expression, nil
}

// Duplicates is where a SEEN or DRIFT of the scope goes.
func (t *Route) Duplicates(s Scope) string { return t.duplicates.name(s) }

// DeadLetter is where an INVALID goes; the zero Scope is one that cannot be read.
func (t *Route) DeadLetter(s Scope) string { return t.deadLetter.name(s) }

// Known returns the outputs required before the first record, in order: clean,
// duplicates unless it is per scope, and the dead-letter topic for malformed
// scopes.
func (t *Route) Known() []string {
	known := []string{t.Clean}
	if !t.duplicates.perScope() {
		known = append(known, t.duplicates.name(Scope{}))
	}
	return append(known, t.deadLetter.name(Scope{}))
}

// PerScope reports whether an output depends on the record's scope.
func (t *Route) PerScope() bool { return t.duplicates.perScope() || t.deadLetter.perScope() }

// MayWrite reports whether topic can be an output of this route for any scope.
func (t *Route) MayWrite(topic string) bool { return topic == t.Clean || t.writes.MatchString(topic) }

// Of returns the outputs that a scope needs in addition to Known.
func (t *Route) Of(s Scope) []string {
	var names []string
	for _, name := range []string{t.Duplicates(s), t.DeadLetter(s)} {
		if !slices.Contains(t.Known(), name) {
			names = append(names, name)
		}
	}
	return names
}
