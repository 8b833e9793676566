package setup

import (
	"context"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// addHubTopics makes a file whose topics.raw lists names filter the named raw-ingest topics too.
func (i *Init) addHubTopics() {
	c := i.cfg
	isFromKey := slices.ContainsFunc(c.Flows, hasIDForAll)
	if scopesFromNames(c) {
		lacksID := func(topic string) bool { return ruleWithKey(c, topics.TopicScope(topic).String()) == nil }
		isFromKey = !slices.ContainsFunc(namesIn(c.Topics.Names.Raw), lacksID)
		i.addition.AddHubTopics(c, i.newInput) // does nothing if the default pattern would move an output
		if !i.addition.Empty() {
			return
		}
	}
	isOther := func(topic string) bool { return !matches(config.Default().Topics.Names.Raw, topic) }
	added := slices.DeleteFunc(slices.Clone(i.newInput), isOther)
	if len(added) == 0 || !i.addition.addToPattern(c, added, false) {
		return
	}

	// A file with one ID for all topics has had no documents, so they start as on a new hub.
	if isFromKey && !i.NoSplit && !c.IsSet("preset") && c.BuiltinRules {
		i.addition.keepPresetOut(c)
		i.Split = true
		c.FollowLedger(ledger.Rules{Empty: true})
		i.writePreset()
		if !c.IsSet("formats") {
			c.Formats = rules.FormatsAll
			i.write("formats", c.Formats)
		}
	}
}

// hasIDForAll reports whether a rule gives all flows one ID, as in files that earlier releases have written.
func hasIDForAll(r rules.Rule) bool {
	return r.Match.Value == everyScope && r.Extractors.Set && r.Aliases.Set && len(r.Aliases.Value) == 0
}

// isClockForAll reports whether a rule is like that in a new file of --id.
func isClockForAll(r rules.Rule) bool {
	return r.Match.Value == everyScope && r.WindowClock.Value == rules.ClockRecord && len(r.Texts()) == 2
}

// makeRoomForFiles prepares a file whose topics have IDs for its first topic of EDI files. The rules
// for all flows that init has written would otherwise reach those files too.
func (i *Init) makeRoomForFiles(ctx context.Context, named []string) error {
	c := i.cfg
	movesID := i.addition.Settings[rawPattern] != "" && slices.ContainsFunc(c.Flows, hasIDForAll)
	if i.unsaved != nil || len(i.Keyed) > 0 || !movesID && len(c.Topics.IDs)+len(c.Topics.Scopes) == 0 {
		return nil
	}
	s, err := openSampler(ctx, c)
	if err != nil {
		return err
	}
	defer s.client.Close()

	index := slices.IndexFunc(c.Flows, isClockForAll)
	if movesID {
		index = slices.IndexFunc(c.Flows, hasIDForAll)
		if err := i.moveID(&c.Flows[index]); err != nil {
			return err
		}
	}
	i.firstFiles, err = i.startsFiles(ctx, s, named)
	if err != nil || !i.firstFiles && !movesID {
		return err
	}

	if index >= 0 && len(c.Topics.IDs) > 0 {
		err = i.narrowRule(ctx, s, index)
	}
	i.warnOfWindowForAll()
	return err
}

// startsFiles reports whether a named topic is the first for files that gets outputs.
func (i *Init) startsFiles(ctx context.Context, s *sampler, named []string) (bool, error) {
	c := i.cfg
	router, err := c.Router()
	if err != nil {
		return false, err
	}
	existing, err := listTopics(ctx, s.admin, c)
	if err != nil {
		return false, err
	}

	isForFiles := func(topic string) bool {
		scope, fixed := router.FixedScope(topic)
		hasID := c.Topics.IDs[topic] != "" || fixed && ruleWithKey(c, scope.String()) != nil
		return router.IsRaw(topic) && !hasID
	}
	lacking := unstarted(router, existing, named)
	isStarted := func(topic string) bool { return isForFiles(topic) && !slices.Contains(lacking, topic) }
	return slices.ContainsFunc(named, isForFiles) && !slices.ContainsFunc(existing, isStarted), nil
}

// moveID gives the ID of the rule for all flows to each topic that has had its keys from there.
func (i *Init) moveID(all *rules.Rule) error {
	c := i.cfg
	id, isEntry := idOf(all)
	hasOtherID := slices.ContainsFunc(c.Flows, func(r rules.Rule) bool {
		isFixed := slices.Contains(slices.Collect(maps.Values(c.Topics.Scopes)), r.Match.Value)
		return r.Extractors.Set && r.Match.Value != everyScope && !isFixed
	})

	for _, topic := range namesIn(i.formerPattern) {
		switch {
		case c.Topics.IDs[topic] != "" || c.Topics.Scopes[topic] != "":
		case hasOtherID || !isEntry:
			return refuse("the rule for %q would give the new topic its ID too, and the rules do not show which ID %s has. "+
				"Name that first, and then repeat this command:\n  dedup init %[2]s --id ID%s", everyScope, topic, i.option)
		default:
			i.addition.list(c, topic, rules.Entry{ID: id})
			i.Progress("the ID of %s moves from the rule for %q to topics.ids; its keys stay the same", topic, everyScope)
		}
	}
	return i.saveInput()
}

// idOf returns the entry that makes the same keys as a rule, if there is one.
func idOf(r *rules.Rule) (rules.ID, bool) {
	chain := r.Extractors.Value
	id := rules.ID{Extractor: chain[len(chain)-1], AfterHeader: len(chain) == 2 && chain[0] == msgkey.Header}
	switch id.Extractor {
	case msgkey.JSON:
		id.Fields = r.JSONPointers.Value
	case msgkey.Headers:
		id.Fields = r.KeyHeaders.Value
	}
	isEntry := slices.Contains([]string{msgkey.Header, msgkey.JSON, msgkey.Headers, msgkey.CE, msgkey.Content}, id.Extractor)
	return id, isEntry && (len(chain) == 1 || id.AfterHeader) && !r.RecordKey.Value
}

// narrowRule takes the ID, window and clock out of a rule for all flows. The keys of the listed topics
// keep the window, and their sampled flows keep the clock.
func (i *Init) narrowRule(ctx context.Context, s *sampler, index int) error {
	c := i.cfg
	was := c.Flows[index]
	set, err := c.Rules()
	if err != nil {
		return err
	}
	ids := []rules.ID{{Extractor: msgkey.Header}} // the keys of API calls
	var flows []string
	for topic, id := range set.IDs() {
		found, err := s.read(ctx, topic)
		if err != nil {
			return err
		}
		ids = append(ids, id)
		flows = append(flows, found.flows()...)
	}

	i.addition.emptyRule(c, index)
	if was.Window.Set {
		if err := i.addition.addLast(c, Rule{Match: everyScope, KeyGlob: keyGlob(ids...), Window: was.Window.Value}); err != nil {
			return err
		}
	}
	clock := Rule{Match: globOf(flows), RecordClock: was.WindowClock.Value == rules.ClockRecord, PurgeAfter: was.PurgeAfter.Value}
	if clock.Match == "" || !clock.RecordClock && clock.PurgeAfter == 0 {
		return nil
	}
	return i.addition.addLast(c, clock)
}

// keepPresetOut gives empty aliases to the rules with an ID of their own, in c and in a.
func (a *Addition) keepPresetOut(c *config.Config) {
	for n := range c.Flows {
		if r := &c.Flows[n]; r.Extractors.Set && !r.Aliases.Set {
			r.Aliases = rules.Setting[[]string]{Value: []string{}, Set: true, At: r.At}
			a.edits = append(a.edits, ruleEdit{index: n, noAliases: true})
		}
	}
}

// emptyRule takes from a rule of the file what init writes into one, in c and in a. The other rules with
// an ID keep the empty aliases that they have had from it.
func (a *Addition) emptyRule(c *config.Config, index int) {
	if c.Flows[index].Aliases.Set {
		a.keepPresetOut(c)
	}
	unset := []string{"extractors", "json_pointers", "key_headers", "aliases", "window", "window_clock", "purge_after"}
	a.edits = append(a.edits, ruleEdit{index: index, unset: unset}) // last, because it can delete the rule

	var empty rules.Rule
	r := &c.Flows[index]
	r.Extractors = empty.Extractors
	r.JSONPointers = empty.JSONPointers
	r.KeyHeaders = empty.KeyHeaders
	r.Aliases = empty.Aliases
	r.Window = empty.Window
	r.WindowClock = empty.WindowClock
	r.PurgeAfter = empty.PurgeAfter
	if len(r.Texts()) == 1 { // its match
		c.Flows = slices.Delete(c.Flows, index, index+1)
	}
}

// warnOfWindowForAll leaves a rule alone that the user has written.
func (i *Init) warnOfWindowForAll() {
	n := slices.IndexFunc(i.cfg.Flows, func(r rules.Rule) bool { return r.Match.Value == everyScope && r.Window.Set && !r.Key.Set })
	if n >= 0 {
		r := &i.cfg.Flows[n]
		i.Note("warning: the rule for %q at %s also gives the documents of %s its window of %s; let it match only the other topics' flows",
			everyScope, r.At, strings.Join(i.added, ", "), setting.FormatDuration(r.Window.Value))
	}
}
