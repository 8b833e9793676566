package setup

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// CheckTopic refuses what Kafka would not take as a topic's name.
func CheckTopic(name string) error {
	if !rules.IsTopicName(name) {
		return fmt.Errorf("%.300q is not a topic name: write 1 to 249 letters, digits, dots, underscores and hyphens", name)
	}
	return nil
}

// The settings that choose the filter's input.
const (
	rawPattern  = "topics.raw"
	scopeSource = "topics.scope_from"
)

// patternOf matches only the names. Each is its own $1.
func patternOf(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return "^(" + strings.Join(quoted, "|") + ")$"
}

var onlyNames = regexp.MustCompile(`^\^\(((?:[\w|-]|\\\.)+)\)\$$`)

// namesIn undoes patternOf. It returns nil for any other pattern.
func namesIn(pattern string) []string {
	match := onlyNames.FindStringSubmatch(pattern)
	if match == nil {
		return nil
	}
	return strings.Split(strings.ReplaceAll(match[1], `\`, ""), "|")
}

// AddHubTopics makes a file whose topics.raw lists topics with fixed scopes filter raw-ingest topics too,
// in c and in a. The listed topics move to topics.scopes, and keep their scopes and outputs. It leaves any
// other configuration alone.
func (a *Addition) AddHubTopics(c *config.Config, names []string) {
	keyed := namesIn(c.Topics.Names.Raw)
	before, err := c.Router()
	if err != nil || keyed == nil || !scopesFromNames(c) || !inFile(c, rawPattern) || !inFile(c, scopeSource) {
		return
	}
	pattern := config.Default().Topics.Names.Raw
	isAdded := func(name string) bool { return matches(pattern, name) && !before.IsRaw(name) }
	if slices.ContainsFunc(names, isAdded) && a.replacePattern(c, pattern, keyed) {
		a.Removed = []string{rawPattern, scopeSource}
	}
}

// addToPattern makes a pattern of names match topics whose records name their scopes, in c and in
// a. It returns false if c has another kind of pattern, or a variable would override the change.
func (a *Addition) addToPattern(c *config.Config, added []string, isNew bool) bool {
	names := namesIn(c.Topics.Names.Raw)
	hasFixed := scopesFromNames(c)
	isEditable := isNew || inFile(c, rawPattern) && (!hasFixed || inFile(c, scopeSource))
	if names == nil || !isEditable {
		return false
	}

	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(added, name) })
	var fixed []string
	if hasFixed {
		fixed, names = names, nil
	}
	pattern := patternOf(slices.Concat(names, added))
	if !a.replacePattern(c, pattern, fixed) {
		return false
	}
	a.Settings = with(a.Settings, rawPattern, pattern)
	if hasFixed {
		a.Removed = []string{scopeSource}
	}
	return true
}

// replacePattern gives c a pattern of topics whose records name their scopes, and lists the fixed
// ones in topics.scopes. It does nothing, and returns false, if their outputs would change.
func (a *Addition) replacePattern(c *config.Config, pattern string, fixed []string) bool {
	before, err := c.Router()
	if err != nil || c.Topics.Names.TenantFromTopic != "" {
		return false
	}
	changed := *c
	changed.Topics.Names.Raw, changed.Topics.ScopeFrom = pattern, scopeSources(c)
	moved := map[string]string{}
	for _, topic := range fixed {
		scope, _ := before.FixedScope(topic)
		moved[topic] = scope.String()
		changed.Topics.Scopes = with(changed.Topics.Scopes, topic, scope.String())
	}

	after, err := changed.Router()
	if err != nil {
		return false
	}
	for topic := range changed.Topics.Scopes {
		if !slices.Equal(outputs(before, topic), outputs(after, topic)) {
			return false
		}
	}
	c.Topics, a.Scopes = changed.Topics, moved
	return true
}

func scopesFromNames(c *config.Config) bool {
	return slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic)
}

// inFile is false for a default, and for a setting from a variable.
func inFile(c *config.Config, path string) bool { return c.Places[path].Line > 0 }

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
	IDs      map[string]string // entries of topics.ids
	Rules    []Rule
	Removed  []string // settings that return to their defaults

	last  int        // so many of Rules follow those of the file
	edits []ruleEdit // of the file's rules
}

// Empty reports whether the configuration lacked nothing.
func (a *Addition) Empty() bool { return len(a.Settings)+len(a.IDs) == 0 && !a.changesRules() }

// changesRules reports whether it changes the stored rules in more than topics.ids.
func (a *Addition) changesRules() bool {
	return len(a.Scopes)+len(a.Rules)+len(a.Removed)+len(a.edits) > 0
}

// list gives a topic its entry of topics.ids, in c and in a.
func (a *Addition) list(c *config.Config, topic string, e rules.Entry) {
	a.IDs = with(a.IDs, topic, e.String())
	c.Topics.IDs = with(c.Topics.IDs, topic, e.String())
}

// addLast puts a rule behind all others, in c and in a.
func (a *Addition) addLast(c *config.Config, r Rule) error {
	if err := r.AddTo(c); err != nil {
		return err
	}
	c.Flows = slices.Concat(c.Flows[1:], c.Flows[:1])
	a.Rules = append(a.Rules, r)
	a.last++
	return nil
}

func with[V any](m map[string]V, key string, value V) map[string]V {
	changed := map[string]V{}
	maps.Copy(changed, m)
	changed[key] = value
	return changed
}
