package rules

import (
	"errors"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// source is what a Set is compiled from.
type source struct {
	own          []Rule
	builtinRules bool
	preset       Preset
}

// historyCompiler compiles replaced sets. Each makes the keys of its own time, and takes windows
// and all other settings from today's rules. A rule or type is compiled once for all sets.
type historyCompiler struct {
	today   source
	readers *readers
	rules   map[string]compiled    // by entry.id
	types   map[string]*scopedType // likewise
	others  map[msgkey.Version][]compiled
}

func newHistoryCompiler(today source, inUse *Set) *historyCompiler {
	c := &historyCompiler{
		today:   today,
		readers: inUse.readers,
		rules:   map[string]compiled{},
		types:   map[string]*scopedType{},
		others:  map[msgkey.Version][]compiled{},
	}
	for _, t := range inUse.types { // with their accounts
		c.types[newEntry(typeRule(t.Declaration)).id] = t
	}
	return c
}

// compile returns a set that serves only the scopes that match the patterns.
func (c *historyCompiler) compile(was entries, patterns []string) (*Set, topics.Input, error) {
	if len(was) == 0 {
		return nil, topics.Input{}, errors.New("they are damaged")
	}

	outside := was.outside()
	version, versionErr := outside.Version()
	input, inputErr := outside.input()
	if err := errors.Join(versionErr, inputErr); err != nil {
		return nil, input, err
	}

	s := &Set{version: version, preset: outside.Preset().under(version), readers: c.readers}
	for _, e := range was.reaching(patterns) {
		if err := c.add(s, e); err != nil {
			return nil, input, err
		}
	}
	for _, r := range c.otherSettings(version) {
		if reaches(r.Match.Value, patterns) {
			s.rules = append(s.rules, r)
		}
	}
	s.index()
	return s, input, nil
}

// outside returns the settings outside flows and types, and the defaults.
func (all entries) outside() (m KeyRules) {
	for i, e := range all {
		isOutside := e.Match == "" && !isType(e.KeyRule)
		isDefaults := i == len(all)-1
		if isOutside || isDefaults {
			m = append(m, e.KeyRule)
		}
	}
	return m
}

// add appends an entry to the rules or types of s.
func (c *historyCompiler) add(s *Set, e *entry) error {
	switch {
	case e.Match != "":
		r, err := c.rule(e)
		s.rules = append(s.rules, r)
		return err
	case isType(e.KeyRule):
		t, err := c.declaredType(e)
		s.types = append(s.types, t)
		return err
	}
	return nil
}

func (c *historyCompiler) rule(e *entry) (compiled, error) {
	if r, known := c.rules[e.id]; known {
		return r, nil
	}

	read, err := KeyRules{e.KeyRule}.read()
	if err != nil {
		return compiled{}, err
	}
	check := checker{rule: &read[0]}
	c.rules[e.id] = check.compile()
	if len(check.problems) > 0 {
		return compiled{}, check.problems
	}
	return c.rules[e.id], nil
}

func (c *historyCompiler) declaredType(e *entry) (*scopedType, error) {
	if t, known := c.types[e.id]; known {
		return t, nil
	}

	types, problems := compileTypes(KeyRules{e.KeyRule}.types())
	if len(problems) > 0 {
		return nil, problems
	}
	c.types[e.id] = types[0]
	return types[0], nil
}

// otherSettings returns today's rules without the settings that make keys.
func (c *historyCompiler) otherSettings(v msgkey.Version) []compiled {
	if all, known := c.others[v]; known {
		return all
	}

	var all []compiled
	for _, r := range c.today.rules(v) {
		texts := slices.DeleteFunc(r.Texts(), isKeySetting)
		if r.Key.Set && len(texts) == 2 { // only match and key are left
			continue
		}
		rest, _ := Read(r.Path, r.At, entriesOf(texts)) // Read takes what Texts writes
		check := checker{rule: &rest}
		all = append(all, check.compile())
	}
	c.others[v] = all
	return all
}

// rules returns the user's rules, followed by the built-in ones if they apply.
func (s source) rules(v msgkey.Version) []Rule {
	if !s.builtinRules {
		return s.own
	}
	return slices.Concat(s.own, s.preset.apply(builtinOf(v)))
}
