package setup

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/config"
	"dedupledger/topics"
)

var topicName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

// CheckTopic refuses what Kafka would not take as a topic's name.
func CheckTopic(name string) error {
	if !topicName.MatchString(name) || name == "." || name == ".." {
		return fmt.Errorf("%.300q is not a topic name: write 1 to 249 letters, digits, dots, underscores and hyphens", name)
	}
	return nil
}

// OnlyTopics makes the named topics the filter's input, each with a fixed scope. It does nothing
// if s or environment already choose the input.
func (s Settings) OnlyTopics(names []string, environment Settings) {
	for _, path := range []string{"topics.raw", "topics.scope_from", "topics.scopes", "topics.tenant_from_topic"} {
		if s[path]+environment[path] != "" {
			return
		}
	}
	quoted := make([]string, len(names))
	for i, name := range names {
		if topics.CleanName(name) != "clean."+name {
			return // only topics.scopes shortens the output's name
		}
		quoted[i] = regexp.QuoteMeta(name)
	}
	s["topics.raw"], s["topics.scope_from"] = "^("+strings.Join(quoted, "|")+")$", topics.ScopeFromTopic
}

// onlyNames matches the patterns that OnlyTopics writes.
var onlyNames = regexp.MustCompile(`^\^\(((?:[\w|-]|\\\.)+)\)\$$`)

// AddHubTopics undoes OnlyTopics, in c and in a, if names are raw topics under the defaults.
// The topics of --key move to topics.scopes, and keep their scopes and outputs. It leaves any
// other configuration alone.
func (a *Addition) AddHubTopics(c *config.Config, names []string) {
	removed := []string{"topics.raw", "topics.scope_from"}
	keyed := onlyNames.FindStringSubmatch(c.Topics.Names.Raw)
	before, err := c.Router()
	if err != nil || keyed == nil || !slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic) || c.Topics.Names.TenantFromTopic != "" ||
		slices.ContainsFunc(removed, func(path string) bool { return c.Places[path].Line == 0 }) { // set by a variable
		return
	}
	hub := *c
	defaults, _, err := config.Load("", nil, "topics.raw") // has a default, so no setting is required
	if err != nil {
		return
	}
	hub.Topics.Names.Raw, hub.Topics.ScopeFrom = defaults.Topics.Names.Raw, defaults.Topics.ScopeFrom
	moved := map[string]string{}
	for topic := range strings.SplitSeq(strings.ReplaceAll(keyed[1], `\`, ""), "|") {
		scope, _ := before.FixedScope(topic)
		moved[topic], hub.Topics.Scopes = scope.String(), with(hub.Topics.Scopes, topic, scope.String())
	}
	after, err := hub.Router()
	if err != nil || !slices.ContainsFunc(names, func(name string) bool { return after.IsRaw(name) && !before.IsRaw(name) }) {
		return
	}
	for topic := range hub.Topics.Scopes {
		if !slices.Equal(outputs(before, topic), outputs(after, topic)) {
			return
		}
	}
	c.Topics, a.Scopes, a.Removed = hub.Topics, moved, removed
}

// outputs returns the outputs of a topic that has a fixed scope.
func outputs(r *topics.Router, topic string) []string {
	route, err := r.Route(topic)
	if err != nil {
		return nil
	}
	return append(route.Known(), route.Of(route.Scope)...)
}

// Addition is what a configuration lacks to filter some more topics.
type Addition struct {
	Settings Settings          // scalars, and channels
	Scopes   map[string]string // entries of topics.scopes
	Rules    []Rule
	Removed  []string // settings that return to their defaults

	last int // so many of Rules follow those of the file
}

// Empty reports whether the configuration lacked nothing.
func (a *Addition) Empty() bool { return len(a.Settings)+len(a.Scopes)+len(a.Rules) == 0 }

// Add gives a topic a fixed scope and the key and window of r, in c and in a. If c is in use,
// it refuses to change how a topic is already filtered.
func (a *Addition) Add(c *config.Config, topic string, r Rule, inUse bool) error {
	router, err := c.Router()
	if err != nil {
		return err
	}
	scope, fixed := router.FixedScope(topic)
	if !fixed {
		scope = topics.TopicScope(topic)
	}
	r.Match = scope.String()
	switch {
	case fixed && r.in(c):
		return nil
	case inUse && router.IsRaw(topic):
		return fmt.Errorf("it already filters %s with other rules; edit its flows, and preview the change with `dedup try %[1]s --against FILE`", topic)
	case !fixed:
		a.Scopes, c.Topics.Scopes = with(a.Scopes, topic, r.Match), with(c.Topics.Scopes, topic, r.Match)
		if _, err := c.Router(); err != nil {
			return err
		}
	}
	r.forNewTopic(c, r.Match)
	a.Rules = append(a.Rules, r)
	return r.AddTo(c)
}

func with(m map[string]string, key, value string) map[string]string {
	changed := map[string]string{}
	maps.Copy(changed, m)
	changed[key] = value
	return changed
}

// ForTry changes c so that it reads a topic as it would after `dedup init`, with the key and
// window of r. A raw topic keeps the scopes that its records name, unless r has a key and c is
// only the defaults.
func ForTry(c *config.Config, topic string, r Rule, inUse bool) error {
	router, err := c.Router()
	if err != nil {
		return err
	}
	if _, fixed := router.FixedScope(topic); !fixed && (!router.IsRaw(topic) || r.Key.Extractor != "" && !inUse) {
		// Nothing is written, so even an output topic can be read. It only needs other outputs.
		const unused = "dedup-try."
		c.Topics.Names = topics.Names{
			Raw: `^dedup-try\.raw\.(.+)$`, Clean: unused + "clean.$1", Duplicates: unused + "duplicates", DeadLetter: unused + "dead-letter", Operator: unused + "operator",
		}
		c.Topics.Scopes = map[string]string{topic: topics.TopicScope(topic).String()}
		if r.Key.Extractor != "" {
			r.forNewTopic(c, c.Topics.Scopes[topic])
		}
	}
	if r.Key.Extractor == "" && r.Window == 0 {
		return nil
	}
	r.Match = "*:*"
	return r.AddTo(c)
}
