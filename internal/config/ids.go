package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

const idsPath = "topics.ids"

func idsKey(into *map[string]string) key {
	k := pairs(idsPath, into)
	k.commas = true
	return k
}

// ids reads the map topics.ids. It reports a topic that is written twice, and takes [/shop, /no] as /shop,/no.
func (f *file) ids(n *yaml.Node) setting.Written {
	all := setting.Written{At: f.Place(n), Shape: setting.Map, Pairs: map[string]string{}}
	for _, e := range f.Pairs(n, idsPath) {
		w := f.Written(e.Value)
		if w.Shape == setting.List {
			w.Text = strings.Join(w.Items, ",")
		}

		if strings.HasPrefix(e.Name, "/") || strings.HasPrefix(e.Name, rules.IDHeader) {
			f.Report(e.Node, idsPath, e.Name+` is no topic; between { and }, quote an ID that has a comma, as in "/shop,/no"`)
			continue
		}
		all.Pairs[e.Name] = w.Text
	}
	return all
}

// placeOfIDs also serves a command that sets the entries itself.
func (c *Config) placeOfIDs() setting.Place {
	if c.IsSet(idsPath) {
		return c.Places[idsPath]
	}
	return setting.Place{Name: "the command line"}
}

func (c *Config) parseIDs() (ids rules.IDs, problems setting.Problems) {
	ids = rules.IDs{}
	for _, topic := range slices.Sorted(maps.Keys(c.Topics.IDs)) {
		id, err := rules.ParseID(c.Topics.IDs[topic])
		if err != nil {
			problems = append(problems, c.idProblem(topic, err))
		}
		ids[topic] = id
	}
	return ids, problems
}

func (c *Config) idProblem(topic string, err error) setting.Problem {
	entry := topic + ": " + c.Topics.IDs[topic]
	return setting.Problem{At: c.placeOfIDs(), Path: idsPath, Value: strconv.Quote(entry), Why: err.Error()}
}

func (l *loader) checkIDs() {
	router, err := l.config.Router()
	if err != nil { // checkTopics reports it
		return
	}

	for _, topic := range slices.Sorted(maps.Keys(l.config.Topics.IDs)) {
		if err := l.config.checkID(router, topic); err != nil {
			l.problems = append(l.problems, l.config.idProblem(topic, err))
		}
	}
}

// CheckID says why a topic can have no entry in topics.ids, or returns nil.
func (c *Config) CheckID(topic string) error {
	router, err := c.Router()
	if err != nil {
		return err
	}
	return c.checkID(router, topic)
}

var topicName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

func (c *Config) checkID(router *topics.Router, topic string) error {
	if !topicName.MatchString(topic) {
		return errors.New("name one topic, with letters, digits and . _ -; an entry takes no pattern")
	}

	filtered, found := c.filteredAs(router, topic)
	if !found {
		return fmt.Errorf("this topic is not filtered, because it does not match topics.raw %q; an entry selects no topic", c.Topics.Names.Raw)
	}
	if scope, fixed := router.FixedScope(filtered); fixed {
		return fmt.Errorf("this topic has the fixed scope %s, so the rule for that scope under flows says where its ID is", scope)
	}
	return nil
}

// filteredAs returns the name under which a topic is filtered: its own, or that of its mirror if
// topics.raw starts with a prefix such as dr.
func (c *Config) filteredAs(router *topics.Router, topic string) (string, bool) {
	if router.IsRaw(topic) {
		return topic, true
	}

	start, _ := regexp.MustCompile(strings.TrimPrefix(c.Topics.Names.Raw, "^")).LiteralPrefix() // Router has compiled it
	parts := strings.SplitAfter(start, ".")
	for i := range parts {
		prefix := strings.Join(parts[:i+1], "")
		takesAnyName := router.IsRaw(prefix + "x" + topic) // raw-ingest.orders is no mirror of orders

		if strings.HasSuffix(prefix, ".") && router.IsRaw(prefix+topic) && !takesAnyName {
			return prefix + topic, true
		}
	}
	return "", false
}
