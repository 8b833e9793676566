package topics

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
)

// intake names the topic from which the split stage feeds a raw topic.
type intake struct{ prefix, suffix, pattern string }

// WithIntake returns a Router on which each topic of the raw pattern has an intake topic. In
// the template, {raw} stands for the raw topic's name. With "" there are none. The error is a
// NameError.
func (r *Router) WithIntake(template string) (*Router, error) {
	if template == "" {
		return r, nil
	}
	const field = "topics.intake"
	prefix, suffix, found := strings.Cut(template, "{raw}")
	if !found || prefix+suffix == "" || !nameText(prefix+suffix) {
		return nil, &NameError{field, template, `must be {raw} with text before or after it, as in "intake.{raw}"`}
	}
	unanchored := syntax.Regexp{Op: syntax.OpConcat, Sub: r.raw.tree.Sub[1 : len(r.raw.tree.Sub)-1]}
	with := *r
	with.routes = new(routeCache)
	with.intake = intake{prefix, suffix, "^" + regexp.QuoteMeta(prefix) + "(?:" + unanchored.String() + ")" + regexp.QuoteMeta(suffix) + "$"}
	names, err := program(with.intake.pattern)
	if err != nil {
		return nil, &NameError{field, template, err.Error()}
	}
	others := []*syntax.Prog{r.raw.prog, r.kinds.clean, r.kinds.duplicates, r.kinds.deadLetter, literal(r.names.Operator), literal(r.Items())}
	for clean, raw := range r.fixed.cleans {
		others = append(others, literal(clean), literal(raw))
	}
	for _, other := range others {
		if name, both := common(names, other); both {
			return nil, &LoopError{NameError{field, template, fmt.Sprintf("must not make the name of a raw or output topic, as it could with %q", name)}}
		}
	}
	return &with, nil
}

// IntakePattern matches all intake topics. It is "" if there are none.
func (r *Router) IntakePattern() string { return r.intake.pattern }

// Intake returns the intake topic of a raw topic, or "".
func (r *Router) Intake(raw string) string {
	if r.intake.pattern == "" || !r.raw.re.MatchString(raw) {
		return ""
	}
	return r.intake.prefix + raw + r.intake.suffix
}

// RawOf returns the raw topic of an intake topic, or "" for any other topic.
func (r *Router) RawOf(intake string) string {
	raw := strings.TrimSuffix(strings.TrimPrefix(intake, r.intake.prefix), r.intake.suffix)
	if r.Intake(raw) != intake {
		return ""
	}
	return raw
}

// SplitCodes lists the reason codes of files that the split stage has refused.
func SplitCodes() []string {
	return []string{"split.too_many_parts", "split.too_large", "split.rejected", "split.incomplete", "split.malformed", "split.secured", "split.attachments"}
}
