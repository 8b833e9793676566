package setup

import (
	"slices"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics/msgkey"
)

// Rule is an entry of flows that a command writes. Only Match is required.
type Rule struct {
	Match  string
	Key    Key
	Window time.Duration
	// RecordClock is window_clock: record. PurgeAfter is written unless it is zero.
	RecordClock bool
	PurgeAfter  time.Duration
	// MessageLevel is written unless it is empty.
	MessageLevel string
	// Aliases is written unless it is nil. An empty list overrides later rules.
	Aliases []string
	// InvoiceDate is written unless it is empty.
	InvoiceDate string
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
	if r.Key.Extractor != "" {
		list("extractors", r.Key.Extractor)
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
	if r.Window > 0 && r.Window < setting.Day {
		r.PurgeAfter = setting.Day
	}
	if set, err := c.Rules(); err == nil {
		if flow, known := set.Flow(scope); known && len(flow.Aliases) > 0 {
			r.Aliases = []string{}
		}
	}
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
			return slices.Equal(f.Extractors.Value, []string{r.Key.Extractor}) && f.RecordKey.Value == r.Key.WithRecordKey &&
				slices.Equal(slices.Concat(f.JSONPointers.Value, f.KeyHeaders.Value), r.Key.Fields) &&
				(r.Window == 0 || r.Window == f.Window.Value)
		}
	}
	return false
}
