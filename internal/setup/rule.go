package setup

import (
	"slices"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
	"dedupledger/topics/msgkey"
)

// Rule is the entry of flows that --key and --window stand for. Either may be zero.
type Rule struct {
	Match  string
	Key    Key
	Window time.Duration
}

func (r *Rule) entries() []setting.Entry {
	at := setting.Place{Name: "the command line"}
	all := []setting.Entry{{Name: "match", Value: setting.Written{At: at, Shape: setting.Scalar, Text: r.Match}}}
	list := func(name string, items ...string) {
		all = append(all, setting.Entry{Name: name, Value: setting.Written{At: at, Shape: setting.List, Items: items}})
	}
	if r.Key.Extractor != "" {
		list("extractors", r.Key.Extractor)
	}
	switch r.Key.Extractor {
	case msgkey.JSON:
		list("json_pointers", r.Key.Fields...)
	case msgkey.Headers:
		list("key_headers", r.Key.Fields...)
	}
	if r.Window > 0 {
		all = append(all, setting.Entry{Name: "window", Value: setting.Written{At: at, Shape: setting.Scalar, Text: setting.FormatDuration(r.Window)}})
	}
	return all
}

// AddTo puts the rule before the others of a configuration.
func (r *Rule) AddTo(c *config.Config) error {
	entries := r.entries()
	rule, problems := rules.Read("flows[0]", entries[0].Value.At, entries)
	if len(problems) > 0 {
		return problems
	}
	c.Flows = slices.Insert(c.Flows, 0, rule)
	_, err := c.Rules()
	return err
}

// in reports whether a configuration has the rule, perhaps with further settings.
func (r *Rule) in(c *config.Config) bool {
	for i := range c.Flows {
		f := &c.Flows[i]
		if f.Match.Value == r.Match && f.Extractors.Set {
			return slices.Equal(f.Extractors.Value, []string{r.Key.Extractor}) &&
				slices.Equal(slices.Concat(f.JSONPointers.Value, f.KeyHeaders.Value), r.Key.Fields) &&
				(r.Window == 0 || r.Window == f.Window.Value)
		}
	}
	return false
}
