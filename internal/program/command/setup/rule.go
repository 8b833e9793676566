package setup

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

const everyScope = "*:*"

// Rule is an entry of flows that a command writes. Only Match is required.
type Rule struct {
	Match  string
	Key    Key
	Window time.Duration
	// KeyGlob is written as key unless it is empty.
	KeyGlob string
	// RecordClock is window_clock: record. PurgeAfter is written unless it is zero.
	RecordClock bool
	PurgeAfter  time.Duration
	// MessageLevel is written unless it is empty.
	MessageLevel string
	// Aliases is written unless it is nil. An empty list overrides later rules.
	Aliases []string
	// InvoiceDate is written unless it is empty.
	InvoiceDate string

	neverPurge bool // overrides a later rule, unless PurgeAfter is set
}

func (r *Rule) entries() []setting.Entry {
	at := setting.Place{Name: "the command line"}
	var all []setting.Entry
	scalar := func(name, text string) {
		all = append(all, setting.Entry{Name: name, Value: setting.Written{At: at, Shape: setting.Scalar, Text: text}})
	}
	list := func(name string, items ...string) {
		all = append(all, setting.Entry{Name: name, Value: setting.Written{At: at, Shape: setting.List, Items: items}})
	}
	scalar("match", r.Match)
	if r.KeyGlob != "" {
		scalar("key", r.KeyGlob)
	}
	if r.Key.Extractor != "" {
		list("extractors", r.Key.id().Extractors()...)
	}
	switch r.Key.Extractor {
	case msgkey.JSON:
		list("json_pointers", r.Key.Fields...)
	case msgkey.Headers:
		list("key_headers", r.Key.Fields...)
	}
	if r.Key.WithRecordKey {
		scalar("with_record_key", "true")
	}
	if r.Aliases != nil {
		list("aliases", r.Aliases...)
	}
	if r.InvoiceDate != "" {
		scalar("invoice_date", r.InvoiceDate)
	}
	if r.Window > 0 {
		scalar("window", setting.FormatDuration(r.Window))
	}
	if r.MessageLevel != "" {
		scalar("message_level", r.MessageLevel)
	}
	if r.RecordClock {
		scalar("window_clock", rules.ClockRecord)
	}
	if r.PurgeAfter > 0 {
		scalar("purge_after", setting.FormatDuration(r.PurgeAfter))
	} else if r.neverPurge {
		scalar("purge_after", rules.PurgeNever)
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

// forNewTopic adds what suits a topic that c does not filter yet. The filter starts with its
// backlog, in which only the records' timestamps give the same verdicts as live. The rows of a
// short window are of no use for long. A hub's aliases for all flows are not this topic's key.
func (r *Rule) forNewTopic(c *config.Config, scope string) {
	r.RecordClock = true
	if all := ruleWithKey(c, everyScope); all != nil && all.WindowClock.Set { // init wrote it, with the --window of another topic
		if all.Window.Set {
			r.Window = cmp.Or(r.Window, rules.DefaultWindow)
		}
		r.neverPurge = all.PurgeAfter.Set
	}
	if slices.ContainsFunc(c.Flows, isWindowOfFirstTopic) {
		r.Window = cmp.Or(r.Window, rules.DefaultWindow)
	}
	if r.Window > 0 && r.Window < setting.Day {
		r.PurgeAfter = setting.Day
	}
	if set, err := c.Rules(); err == nil {
		if flow, known := set.Flow(scope); known && len(flow.Aliases) > 0 {
			r.Aliases = []string{}
		}
	}
}

// isWindowOfFirstTopic reports whether a rule is what --window writes for the topics of a new file.
func isWindowOfFirstTopic(r rules.Rule) bool {
	return r.Match.Value == everyScope && r.Window.Set && keyGlobs.MatchString(r.Key.Value)
}

// Describe says in one line how the windows of a new topic's rule work.
func (r *Rule) Describe() string {
	text := "windows run on the records' timestamps (window_clock: record)"
	if r.PurgeAfter > 0 {
		text += ", and keys are deleted a day after their window (purge_after: 1d)"
	}
	return text
}

// in reports whether a configuration has the rule, perhaps with further settings.
func (r *Rule) in(c *config.Config) bool {
	for i := range c.Flows {
		f := &c.Flows[i]
		if f.Match.Value == r.Match && f.Extractors.Set {
			return r.is(f)
		}
	}
	return false
}

// is reports whether f has the key and window of r.
func (r *Rule) is(f *rules.Rule) bool {
	extractors := f.Extractors.Value
	sameExtractor := slices.Equal(extractors, []string{r.Key.Extractor}) || slices.Equal(extractors, []string{msgkey.Header, r.Key.Extractor})
	sameFields := slices.Equal(slices.Concat(f.JSONPointers.Value, f.KeyHeaders.Value), r.Key.Fields)
	sameWindow := r.Window == 0 || r.Window == f.Window.Value
	return sameExtractor && sameFields && sameWindow && f.RecordKey.Value == r.Key.WithRecordKey
}

// ruleWithKey returns the user's rule that chooses a scope's extractors, or nil.
func ruleWithKey(c *config.Config, scope string) *rules.Rule {
	for i := range c.Flows {
		f := &c.Flows[i]
		if matches, err := rules.ScopeGlob(f.Match.Value); err == nil && f.Extractors.Set && matches(scope) {
			return f
		}
	}
	return nil
}

// text returns the rule as one line of YAML.
func (r *Rule) text() string {
	line, _ := encode(r.node()) // it has only strings
	return strings.TrimSpace(string(line))
}
